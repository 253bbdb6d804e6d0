using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Envoy.Peers;
using Consul.Fast.Daemon.Envoy.Sidecar;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Xds.Watches.Core;

namespace Consul.Fast.Daemon.Tests.Xds.Watches;

/// <summary>Tests for whom the graph starts the sources of a catalog proxy.</summary>
public sealed class SharedReadsTests : IMeshGraphHost, IMeshObserver
{
    private const string ReadAll = """ service_prefix "" { policy = "read" } node_prefix "" { policy = "read" } """;

    private readonly List<MeshNode> _sources = [];
    private readonly MeshGraph _graph;

    public SharedReadsTests() => _graph = new MeshGraph(Formula.Agent, this);

    [Fact]
    public void Tokens_that_may_read_the_catalog_share_one_source_and_one_computation()
    {
        var query = new VirtualIpsQuery("db", "dc1");
        Assert.Same(Observe(query, "a", ReadAll), Observe(query, "b", ReadAll));
        Assert.True(Assert.Single(_sources).Reader.IsServer);
    }

    [Theory]
    [InlineData(ReadAll, "chain instances intentions mesh")]
    [InlineData(ReadAll + """node "n" { policy = "deny" }""", "chain intentions mesh")]
    [InlineData(ReadAll + """service "db" { policy = "read" intentions = "deny" }""", "chain instances mesh")]
    [InlineData(ReadAll + """service "db" { policy = "deny" }""", "mesh")]
    [InlineData("""mesh = "read" """, "certificate mesh")]
    public void Only_complete_local_values_are_shared(string rules, string expected)
    {
        (string Name, MeshNode Node)[] nodes =
        [
            ("certificate", Observe(new ConfigEntriesQuery("inline-certificate", "c"), "a", rules)),
            ("certificates", Observe(new ConfigEntriesQuery("inline-certificate"), "a", rules)),
            ("chain", Observe(new ChainQuery("db", "dc1"), "a", rules)),
            ("instances", Observe(new InstancesQuery("db", "dc1", Connect: true), "a", rules)),
            ("intentions", Observe(new IntentionsQuery("db"), "a", rules)),
            ("leaf", Observe(new LeafQuery("db"), "a", rules)),
            ("mesh", Observe(new ConfigEntriesQuery("mesh", "mesh"), "a", rules)),
            ("remote", Observe(new InstancesQuery("db", "dc2", Connect: true), "a", rules)),
        ];
        Assert.Equal(expected, string.Join(' ', nodes.Where(static each => each.Node.Reader.IsServer).Select(static each => each.Name)));
    }

    [Theory]
    [InlineData(ReadAll, "imports")]
    [InlineData("""service "web" { policy = "write" }""", "bundle")]
    [InlineData("""service "db" { policy = "write" }""", "bundle consumers")]
    public void Peering_data_is_shared_among_the_tokens_that_may_read_it(string rules, string expected)
    {
        var imported = new InstancesQuery("db", "dc1", Connect: true) { Peer = "east" };
        (string Name, MeshNode Node)[] nodes =
        [
            ("bundle", Observe(new TrustBundleQuery("east"), "a", rules)),
            ("consumers", Observe(new ConsumerBundlesQuery("db"), "a", rules)),
            ("imports", Observe(new PeerGatewaysTarget(imported, ViaLocalGateways: true), "a", rules)),
            ("leaf", Observe(new GatewayLeafQuery(), "a", rules)),
        ];
        Assert.Equal(expected, string.Join(' ', nodes.Where(static each => each.Node.Reader.IsServer).Select(static each => each.Name)));
    }

    [Fact]
    public void New_permissions_get_new_sources() =>
        Assert.NotSame(Observe(new LeafQuery("db"), "a", ReadAll), Observe(new LeafQuery("db"), "a", """mesh = "read" """));

    [Fact]
    public void Server_reads_nothing_but_the_catalog_for_a_derived_value() =>
        Assert.Throws<InvalidOperationException>(() => _graph.Observe(new LeafQuery("db"), MeshReader.Server, this));

    IDisposable IMeshGraphHost.StartSource(MeshNode node)
    {
        _sources.Add(node);
        return Stream.Null;
    }

    void IMeshGraphHost.Warn(string message) => Assert.Fail(message);

    void IMeshGraphHost.ReportBug(MeshQuery query, Exception exception) => Assert.Fail(exception.ToString());

    void IMeshObserver.Publish(object? value, string? error) => Assert.Null(error);

    private MeshNode Observe<T>(MeshQuery<T> query, string token, string rules)
        where T : class
    {
        Assert.True(AccessRules.TryParse(rules, out AccessRules parsed, out string error), error);
        var permissions = new ResolvedToken { Authorizer = Authorizer.Create([parsed], Authorizer.DenyAll), PermissionsVersion = rules };
        MeshNode node = _graph.Observe(query, new MeshReader(token, permissions), this);
        _graph.Flush();
        return node;
    }
}
