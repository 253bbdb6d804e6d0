using System.Buffers;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent.Certificates;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Cache.Views;
using Consul.Fast.Daemon.Cache.Views.Core;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Role;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Xds.Watches;

/// <summary>Follows one query whose data comes from the servers.</summary>
internal sealed class ServerSource(
    AgentCache cache, ServiceViews? views, LeafCertificates leaves, string token, ISourceSink sink, CancellationToken stop)
{
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromSeconds(30);

    private static readonly DatacenterIndexedCheckServiceNodes s_noGateways = new(DatacenterNodes: null);

    /// <summary>If set, blocking queries read this server's state instead of the agent cache, and the token is not used.</summary>
    public IProxyCatalog? LocalState { get; init; }

    public Task FollowAsync(MeshQuery query) => query switch
    {
        RootsQuery => FollowAsync(CacheTypes.ConnectCaRoots, new DcSpecificRequest(), static roots => roots.Roots.Count > 0 ? roots : null),
        LeafQuery leaf => FollowLeafAsync(
            new LeafRequest { Service = leaf.Service, DnsNames = leaf.DnsNames.Split(',', StringSplitOptions.RemoveEmptyEntries) }),
        GatewayLeafQuery => FollowLeafAsync(new LeafRequest { IsMeshGateway = true }),
        IntentionsQuery intentions => FollowIntentionsAsync(intentions.Service),
        AllowedUpstreamsQuery upstreams => FollowNewerListAsync(CacheTypes.IntentionUpstreams, new() { ServiceName = upstreams.Service }),
        AllowedDestinationsQuery allowed => FollowNewerListAsync(CacheTypes.IntentionDestinations, new() { ServiceName = allowed.Service }),
        DestinationGatewaysQuery destination => FollowNewerListAsync(
            CacheTypes.ServiceGateways, new() { ServiceName = destination.Service, ServiceKind = ServiceKinds.TerminatingGateway }),
        ChainQuery chain => FollowAsync(CacheTypes.DiscoveryChain, CreateRequest(chain)),
        InstancesQuery instances => FollowInstancesAsync(instances),
        PreparedInstancesQuery prepared => FollowPreparedAsync(prepared),
        MeshGatewaysQuery gateways => FollowAsync(
            CacheTypes.ServiceDump,
            new ServiceDumpRequest { Datacenter = gateways.Datacenter, ServiceKind = ServiceKinds.MeshGateway, UseServiceKind = true },
            static dump => dump.Nodes ?? []),
        FederatedGatewaysQuery => FollowAsync(
            CacheTypes.FederatedGateways, new DcSpecificRequest(),
            fallback: static error => FederationMethods.IsUnsupported(error) ? s_noGateways : null),
        DatacentersQuery => FollowAsync(CacheTypes.CatalogDatacenters, new DatacentersRequest()),
        ServiceNamesQuery => FollowAsync(CacheTypes.ServiceNames, new DcSpecificRequest()),
        GatewayServicesQuery links => FollowAsync(CacheTypes.GatewayServices, new ServiceSpecificRequest { ServiceName = links.Gateway }),
        CentralConfigQuery settings => FollowAsync(CacheTypes.ServiceConfig, new ServiceConfigRequest { Name = settings.Service }),
        ConfigEntriesQuery entries => FollowEntriesAsync(entries),
        TrustBundleQuery peer => FollowAsync(
            CacheTypes.TrustBundle, new PeeringReadRequest { Name = peer.Peer },
            static bundle => bundle is null ? Array.Empty<PeeringTrustBundle>() : [bundle], EmptyIfMethodIsUnknown<PeeringTrustBundle>),
        ConsumerBundlesQuery exported => FollowNewerListAsync(
            CacheTypes.TrustBundles, new() { ServiceName = exported.Service, ServiceKind = exported.Kind }),
        ImportedServicesQuery => FollowNewerListAsync(CacheTypes.PeeredUpstreams, new()),
        ExportedServicesQuery => FollowAsync(CacheTypes.ExportedPeeredServices, new DcSpecificRequest()),
        PeeringsQuery => FollowAsync(
            CacheTypes.Peerings, new DcSpecificRequest(),
            fallback: static error => PeeringMethods.IsUnavailable(error) ? Array.Empty<ClusterPeering>() : null),
        _ => throw new ArgumentException($"{query} has no source", nameof(query)),
    };

    private static DiscoveryChainRequest CreateRequest(ChainQuery query) => new()
    {
        Name = query.Service,
        EvaluateInDatacenter = query.Datacenter,
        EvaluateInNamespace = Intention.DefaultNamespace,
        OverrideProtocol = query.Protocol,
        OverrideConnectTimeoutNs = query.ConnectTimeoutNs,
        OverrideMeshGateway = new MeshGatewayConfig(query.MeshGatewayMode),
    };

    private static T[]? EmptyIfMethodIsUnknown<T>(string error) => RpcErrors.IsUnknownMethod(error) ? [] : null;

    /// <summary>Compares replies by content. A server also ends a blocking query for writes that leave the result as it was.</summary>
    private static bool HaveSameEncoding<T>(RpcEncoder<RpcResult<T>> write, T left, T right)
    {
        return ReferenceEquals(left, right) || Encode(left).SequenceEqual(Encode(right));

        ReadOnlySpan<byte> Encode(T reply)
        {
            var buffer = new ArrayBufferWriter<byte>();
            write(new MsgPackWriter(buffer), RpcResult<T>.Ok(reply, default));
            return buffer.WrittenSpan;
        }
    }

    /// <summary>Follows a type of the agent cache.</summary>
    /// <param name="select">Returns the source's value for a reply; null if that is the reply itself.</param>
    /// <param name="fallback">See <see cref="SourceLoop.Fallback"/>.</param>
    /// <param name="deniedValue">See <see cref="SourceLoop.DeniedValue"/>.</param>
    private Task FollowAsync<TRequest, TReply>(
        CacheType<TRequest, TReply> type, TRequest request, Func<TReply, object?>? select = null, Func<string, object?>? fallback = null,
        object? deniedValue = null)
        where TRequest : QueryRequest
    {
        var loop = new SourceLoop(sink, cache.Time, stop)
        {
            PollInterval = type.Rules.Blocks ? null : s_pollInterval,
            Fallback = fallback,
            DeniedValue = deniedValue,
        };
        return loop.RunAsync(
            index => ReadAsync(type, request, index), select ?? (static reply => reply),
            (left, right) => HaveSameEncoding(type.Method.WriteReply, left, right));
    }

    private async ValueTask<RpcResult<TReply>> ReadAsync<TRequest, TReply>(CacheType<TRequest, TReply> type, TRequest request, ulong index)
        where TRequest : QueryRequest
    {
        if (LocalState is not null) return await LocalState.ReadAsync(type.Method, Prepare(request, index));
        request.MaxAge = type.Rules.Blocks ? default : AgentCache.DefaultMaxAge;
        return (await cache.WaitAsync(type, Prepare(request, type.Rules.Blocks ? index : 0))).Result;
    }

    private TRequest Prepare<TRequest>(TRequest request, ulong index)
        where TRequest : QueryRequest
    {
        (request.Token, request.MinQueryIndex, request.MaxQueryTime, request.Cancellation) = (token, index, SourceLoop.Wait, stop);
        return request;
    }

    /// <summary>Follows a list that is empty if the servers are too old to know its method.</summary>
    private Task FollowNewerListAsync<TRequest, T>(CacheType<TRequest, IReadOnlyList<T>> type, TRequest request)
        where TRequest : QueryRequest => FollowAsync(type, request, fallback: EmptyIfMethodIsUnknown<T>);

    private Task FollowLeafAsync(LeafRequest identity)
    {
        LeafRequest request = identity with { Token = token, Wait = SourceLoop.Wait, Cancellation = stop };
        return new SourceLoop(sink, cache.Time, stop).RunAsync(ReadLeafAsync, static leaf => leaf, ReferenceEquals);

        async ValueTask<RpcResult<IssuedCert>> ReadLeafAsync(ulong index)
        {
            RpcResult<IssuedCert> leaf = (await leaves.GetAsync(request with { MinIndex = index })).Result;
            return leaf.Error is null ? RpcResult<IssuedCert>.Ok(leaf.Value, new QueryMeta { Index = leaf.Value.ModifyIndex }) : leaf;
        }
    }

    /// <summary>Unreadable intentions deny every source. Without a value, a running proxy would keep its last intentions.</summary>
    private Task FollowIntentionsAsync(string service)
    {
        var match = new IntentionQueryMatch(IntentionQueryMatch.Destination, [new(Intention.DefaultNamespace, service)]);
        Intention[] denyAll = [new() { SourceName = ConfigEntryKinds.Wildcard, DestinationName = service, Action = SourceIntention.Deny }];
        return FollowAsync(
            CacheTypes.IntentionMatch, new IntentionQueryRequest { Match = match, KnowsNewerConditions = true, KnowsPeers = true },
            static found => new MatchedIntentions(found.Matches is [{ } intentions, ..] ? intentions : [], found.HasPeers),
            deniedValue: new MatchedIntentions(denyAll));
    }

    private Task FollowEntriesAsync(ConfigEntriesQuery query)
    {
        var request = new ConfigEntryQuery { Kind = query.Kind, Name = query.Name };
        return query.Name.Length == 0
            ? FollowAsync(CacheTypes.ConfigEntries, request, static list => list.Entries, EmptyIfKindIsUnknown)
            : FollowAsync(
                CacheTypes.ConfigEntry, request, static entry => entry is null ? Array.Empty<IConfigEntry>() : [entry],
                EmptyIfKindIsUnknown);

        static object? EmptyIfKindIsUnknown(string error) => ConfigEntryMethods.IsUnknownKind(error) ? Array.Empty<IConfigEntry>() : null;
    }

    private Task FollowPreparedAsync(PreparedInstancesQuery query)
    {
        var request = new PreparedQueryExecuteRequest { QueryIdOrName = query.Name, Datacenter = query.Datacenter, Connect = true };
        var loop = new SourceLoop(sink, cache.Time, stop)
        {
            PollInterval = s_pollInterval,
            Fallback = static error => PreparedQueryMethods.IsNotFound(error) ? Array.Empty<CheckServiceNode>() : null,
        };
        return loop.RunAsync(ExecuteAsync, static instances => instances, HaveSameInstances);

        async ValueTask<RpcResult<IReadOnlyList<CheckServiceNode>>> ExecuteAsync(ulong index)
        {
            RpcResult<PreparedQueryExecuteResponse> reply = await ReadAsync(CacheTypes.PreparedQuery, request, index);
            string? error = reply.Error ?? (reply.Value is { Nodes: null or [], FailoverError: not "" } ? reply.Value.FailoverError : null);
            if (error is not null) return Failure(error);

            // The servers shuffle the instances, which would make every result a change. The cluster has no peer's SNI or roots.
            return Instances(ServiceState.Create(0, reply.Value.PeerName.Length > 0 ? [] : reply.Value.Nodes ?? []));
        }
    }

    /// <summary>Applies the filter and the tag locally, so that all subsets of a service share one subscription.</summary>
    private Task FollowInstancesAsync(InstancesQuery query)
    {
        var request = new ServiceSpecificRequest { ServiceName = query.Service, Datacenter = query.Datacenter, Connect = query.Connect };
        request.PeerName = query.Peer;
        var subset = new ServiceSpecificRequest
        {
            Connect = query.Connect,
            Filter = query.Filter,
            TagFilter = query.Tag.Length > 0,
            ServiceTags = [query.Tag],
        };
        if (InstanceFilter.TryCreate(subset, out Predicate<CheckServiceNode>? filter, out string invalid))
            return new SourceLoop(sink, cache.Time, stop).RunAsync(ReadSubsetAsync, static instances => instances, HaveSameInstances);
        sink.Reject();
        sink.ReportFailure(invalid);
        return Task.CompletedTask;

        async ValueTask<RpcResult<IReadOnlyList<CheckServiceNode>>> ReadSubsetAsync(ulong index)
        {
            RpcResult<IReadOnlyList<CheckServiceNode>> all = await ReadInstancesAsync(Prepare(request, index));
            if (all.Error is not null) return all;
            RpcResult<IReadOnlyList<CheckServiceNode>> selected = await FilterRunner.SelectAsync(all.Value, filter);
            return selected.Error is null ? RpcResult<IReadOnlyList<CheckServiceNode>>.Ok(selected.Value, all.Meta) : selected;
        }
    }

    private async ValueTask<RpcResult<IReadOnlyList<CheckServiceNode>>> ReadInstancesAsync(ServiceSpecificRequest request)
    {
        if (LocalState is not null) return await LocalState.ReadAsync(HealthMethods.ServiceNodes, request);
        ResolvedToken? caller = views is null ? null : await views.ResolveAsync(request);
        if (views is null || caller?.Error is not null) return (await cache.WaitAsync(CacheTypes.HealthServices, request)).Result;
        RpcResult<ServiceState> state = await views.WaitAsync(views.Open(request, caller, out _), request);
        return state.Error is null ? Instances(state.Value) : Failure(state.Error);
    }

    private static bool HaveSameInstances(IReadOnlyList<CheckServiceNode> left, IReadOnlyList<CheckServiceNode> right) =>
        left.SequenceEqual<CheckServiceNode>(right, ReferenceEqualityComparer.Instance);

    private static RpcResult<IReadOnlyList<CheckServiceNode>> Instances(ServiceState state) =>
        RpcResult<IReadOnlyList<CheckServiceNode>>.Ok(state.Instances, new QueryMeta { Index = state.Index });

    private static RpcResult<IReadOnlyList<CheckServiceNode>> Failure(string error) =>
        RpcResult<IReadOnlyList<CheckServiceNode>>.Fail(error);
}
