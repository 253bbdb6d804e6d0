using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Agent.Certificates;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Cache;
using Consul.Fast.Daemon.Tests.Rpc;
using Consul.Fast.Daemon.Xds.Watches;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Xds.Watches;

/// <summary>Sources against scripted servers, on a fake clock.</summary>
public sealed class ServerSourceTests : IDisposable
{
    private static readonly TimeSpan s_step = TimeSpan.FromSeconds(1);

    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly CancellationTokenSource _stop = new();
    private readonly MethodTable _servers = new();
    private readonly Sink _sink = new();
    private AgentCache? _cache;

    public void Dispose()
    {
        _stop.Cancel();
        _cache?.Dispose();
        _stop.Dispose();
    }

    [Fact]
    public async Task An_outage_changes_nothing_and_the_source_recovers()
    {
        var replies = Script(HealthMethods.ServiceNodes, RpcResult<IReadOnlyList<CheckServiceNode>>.Fail(RpcErrors.NoServers));
        Follow(new InstancesQuery("web", "", Connect: true));
        await _time.AdvanceUntil(s_step, () => _sink.Failures.Count > 2);
        Assert.Empty(_sink.Values);

        replies.Next = Ok<IReadOnlyList<CheckServiceNode>>([Instance("a")], 5);
        await _time.AdvanceUntil(s_step, () => !_sink.Values.IsEmpty);
        replies.Next = RpcResult<IReadOnlyList<CheckServiceNode>>.Fail(RpcErrors.NoLeader);
        await _time.AdvanceUntil(s_step, () => _sink.Failures.Contains(RpcErrors.NoLeader));
        replies.Next = Ok<IReadOnlyList<CheckServiceNode>>([Instance("a"), Instance("b")], 6);
        await _time.AdvanceUntil(s_step, () => _sink.Values.Count > 1);
        Assert.Equal([1, 2], _sink.Values.Cast<IReadOnlyList<CheckServiceNode>>().Select(static instances => instances.Count));
    }

    [Fact]
    public async Task A_reply_with_a_new_index_and_the_same_content_is_no_change()
    {
        var replies = Script(CatalogMethods.ListDatacenters, Ok<IReadOnlyList<string>>(["dc1"], 1));
        Follow(new DatacentersQuery());
        await Until.True(() => !_sink.Values.IsEmpty);
        replies.Next = Ok<IReadOnlyList<string>>(["dc1"], 2);
        int calls = replies.Calls;
        await _time.AdvanceUntil(s_step, () => replies.Calls > calls + 1);

        replies.Next = Ok<IReadOnlyList<string>>(["dc1", "dc2"], 3);
        await _time.AdvanceUntil(s_step, () => _sink.Values.Last() is IReadOnlyList<string> { Count: 2 });
        Assert.Equal(2, _sink.Values.Count);
    }

    [Fact]
    public async Task Data_that_older_servers_do_not_know_is_empty()
    {
        Script(MeshViewMethods.IntentionUpstreams, RpcResult<IReadOnlyList<ServiceName>>.Fail("rpc: can't find method Internal.X"));
        Script(FederationMethods.ListMeshGateways, RpcResult<DatacenterIndexedCheckServiceNodes>.Fail("rpc: can't find service X.Y"));
        Script(ConfigEntryMethods.Get, RpcResult<IConfigEntry?>.Fail("invalid config entry kind: mesh"));
        Script(MeshViewMethods.ServiceGateways, RpcResult<IReadOnlyList<CheckServiceNode>>.Fail("rpc: can't find method Internal.X"));
        Follow(new AllowedUpstreamsQuery("web"));
        Follow(new DestinationGatewaysQuery("ext"));
        Follow(new FederatedGatewaysQuery());
        Follow(new ConfigEntriesQuery("mesh", "mesh"));

        await Until.True(() => _sink.Values.Count == 4);
        Assert.Contains(_sink.Values, static value => value is IReadOnlyList<CheckServiceNode> and []);
        Assert.Contains(_sink.Values, static value => value is IReadOnlyList<ServiceName> and []);
        Assert.Contains(_sink.Values, static value => value is DatacenterIndexedCheckServiceNodes { DatacenterNodes: null });
        Assert.Contains(_sink.Values, static value => value is IReadOnlyList<IConfigEntry> and []);
    }

    [Fact]
    public async Task Older_servers_have_no_peers()
    {
        const string Unknown = "rpc: can't find method Internal.X";
        Script(PeeringMethods.TrustBundleRead, RpcResult<PeeringTrustBundle?>.Fail(Unknown));
        Script(PeeringMethods.TrustBundlesByService, RpcResult<IReadOnlyList<PeeringTrustBundle>>.Fail(Unknown));
        Script(PeeringMethods.List, RpcResult<IReadOnlyList<ClusterPeering>>.Fail(Unknown));
        Follow(new TrustBundleQuery("east"));
        Follow(new ConsumerBundlesQuery("gateway", ServiceKinds.MeshGateway));
        Follow(new PeeringsQuery());

        await Until.True(() => _sink.Values.Count == 3);
        Assert.Equal(2, _sink.Values.Count(static value => value is IReadOnlyList<PeeringTrustBundle> and []));
        Assert.Contains(_sink.Values, static value => value is IReadOnlyList<ClusterPeering> and []);
        Assert.Empty(_sink.Failures);
    }

    [Theory]
    [InlineData(RpcErrors.TokenNotFound, true)]
    [InlineData(PrimaryRouting.MeshDisabled, true)]
    [InlineData("detected circular resolver redirect: [a -> b -> a]", true)]
    [InlineData("rpc error making call: EOF", false)]
    public async Task Only_an_error_about_the_query_is_a_rejection(string error, bool isRejected)
    {
        Script(DiscoveryChainMethods.Get, RpcResult<CompiledDiscoveryChain?>.Fail(error));
        Follow(new ChainQuery("web", "dc1"));
        await Until.True(() => !_sink.Failures.IsEmpty);
        Assert.Equal(isRejected, _sink.Values.Contains(Sink.Rejected));
    }

    [Fact]
    public async Task A_prepared_query_whose_failover_is_unreachable_is_not_empty()
    {
        Script(PreparedQueryMethods.Execute, Ok(new PreparedQueryExecuteResponse { FailoverError = RpcErrors.NoPathToDatacenter }, 1));
        Follow(new PreparedInstancesQuery("web", ""));
        await Until.True(() => _sink.Failures.Contains(RpcErrors.NoPathToDatacenter));
        Assert.Empty(_sink.Values);
    }

    [Fact]
    public async Task A_leaf_is_renewed_after_a_root_rotation_and_before_it_expires()
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var roots = Script(ConnectCaMethods.Roots, Roots("01", 1));
        ulong issued = 0;
        _servers.Serve(ConnectCaMethods.Sign, _ =>
        {
            var signer = X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier([(byte)roots.Next.Meta.Index]);
            var request = new CertificateRequest("CN=web", key, HashAlgorithmName.SHA256) { CertificateExtensions = { signer } };
            using X509Certificate2 certificate = request.CreateSelfSigned(_time.GetUtcNow(), _time.GetUtcNow().AddDays(3));
            return new(new IssuedCert
            {
                CertPem = certificate.ExportCertificatePem(),
                ValidAfter = GoTime.From(_time.GetUtcNow().UtcDateTime),
                ValidBefore = GoTime.From(_time.GetUtcNow().UtcDateTime.AddDays(3)),
                ModifyIndex = ++issued,
            });
        });
        Follow(new LeafQuery("web"));
        await Until.True(() => _sink.Values.Count == 1);

        roots.Next = Roots("02", 2);
        await _time.AdvanceUntil(s_step, () => _sink.Values.Count == 2);
        await _time.AdvanceUntil(TimeSpan.FromHours(1), () => _sink.Values.Count > 2);
    }

    private static RpcResult<T> Ok<T>(T value, ulong index) => RpcResult<T>.Ok(value, new QueryMeta { Index = index });

    private static CheckServiceNode Instance(string node) => new(new Node { Name = node }, new NodeService { Id = "web" }, []);

    private static RpcResult<IndexedCARoots> Roots(string keyId, ulong index) =>
        Ok(new IndexedCARoots(keyId, "test.consul", [new CARoot { Id = keyId, SigningKeyId = keyId, Active = true }]), index);

    /// <summary>Serves a method with the reply that the test sets. A blocking query checks it after each step of the clock.</summary>
    private Replies<TReply> Script<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, RpcResult<TReply> first)
        where TRequest : QueryRequest
    {
        var replies = new Replies<TReply> { Next = first };
        _servers.Serve(method, async request =>
        {
            replies.Calls++;
            while (replies.Next is { Error: null } reply && reply.Meta.Index <= request.MinQueryIndex)
                await Task.Delay(s_step, _time, request.Cancellation);
            return replies.Next;
        });
        return replies;
    }

    private void Follow(MeshQuery query)
    {
        _cache ??= Caches.Create(_servers.AsServices(), _time);
        _ = new ServerSource(_cache, views: null, new LeafCertificates(_cache, "dc1", _time), "", _sink, _stop.Token).FollowAsync(query);
    }

    private sealed class Replies<T>
    {
        private readonly Lock _gate = new();

        public int Calls { get; set; }

        public RpcResult<T> Next
        {
            get
            {
                lock (_gate) return field;
            }

            set
            {
                lock (_gate) field = value;
            }
        }
    }

    private sealed class Sink : ISourceSink
    {
        public const string Rejected = "rejected";

        public ConcurrentQueue<object?> Values { get; } = new();

        public ConcurrentQueue<string> Failures { get; } = new();

        public void Set(object? value) => Values.Enqueue(value);

        public void Reject() => Values.Enqueue(Rejected);

        public void SetError(string error) => Values.Enqueue(error);

        public void ReportFailure(string error) => Failures.Enqueue(error);
    }
}
