namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>
/// Classifies every pattern of the HTTP route table by its relation to imported rows. A line has a pattern and the suffixes with which it
/// is requested. <c>$service</c> and <c>$node</c> stand for several local and imported names.
/// </summary>
internal static class RouteClasses
{
    /// <summary>Reads of catalog rows. With <c>?peer=</c>, they return only that peer's rows, or an error.</summary>
    public static readonly RouteClass Catalog = new("""
        /v1/catalog/connect/ $service
        /v1/catalog/gateway-services/ ingress terminating
        /v1/catalog/node-services/ $node
        /v1/catalog/node/ $node
        /v1/catalog/nodes
        /v1/catalog/service/ $service consul mesh
        /v1/catalog/services
        /v1/health/checks/ $service
        /v1/health/connect/ $service
        /v1/health/ingress/ web
        /v1/health/node/ $node west
        /v1/health/service/ $service consul
        /v1/health/state/ any critical
        /v1/internal/ui/node/ $node
        """);

    /// <summary>Other reads. No import may change their response or its index.</summary>
    public static readonly RouteClass Stable = new("""
        /v1/acl/auth-methods
        /v1/acl/binding-rules
        /v1/acl/policies
        /v1/acl/roles
        /v1/acl/tokens
        /v1/agent/checks
        /v1/agent/connect/ca/roots
        /v1/agent/health/service/id/ $service
        /v1/agent/health/service/name/ $service
        /v1/agent/members
        /v1/agent/service/ $service
        /v1/agent/services
        /v1/catalog/datacenters
        /v1/config/ service-defaults service-resolver service-intentions exported-services bound-api-gateway
        /v1/connect/ca/configuration
        /v1/connect/ca/roots
        /v1/connect/intentions
        /v1/connect/intentions/check ?source=faronly&destination=web
        /v1/connect/intentions/exact ?source=faronly&destination=web
        /v1/connect/intentions/match ?by=destination&name=web
        /v1/discovery-chain/ $service
        /v1/event/list
        /v1/exported-services
        /v1/internal/dns/access
        /v1/internal/federation-state/ dc-west
        /v1/internal/federation-states
        /v1/internal/federation-states/mesh-gateways
        /v1/internal/ui/catalog-overview
        /v1/internal/ui/exported-services ?peer=east
        /v1/internal/ui/gateway-intentions/ ingress terminating
        /v1/internal/ui/gateway-services-nodes/ ingress terminating
        /v1/internal/ui/keys
        /v1/internal/ui/service-topology/ web?kind= faronly?kind=
        /v1/kv/ ?recurse
        /v1/operator/usage
        /v1/query
        /v1/query/ web/execute faronly/execute
        /v1/session/list
        /v1/session/node/ $node
        /v1/status/leader
        /v1/status/peers
        """);

    /// <summary>Reads whose response changes with time. It must contain nothing imported.</summary>
    public static readonly RouteClass Volatile = new("""
        /v1/agent/metrics
        /v1/agent/self
        /v1/coordinate/datacenters
        /v1/coordinate/node/ $node
        /v1/coordinate/nodes
        /v1/internal/ui/findings
        /v1/internal/ui/history
        /v1/internal/ui/outages
        /v1/operator/autopilot/health
        /v1/operator/autopilot/state
        /v1/operator/raft/configuration
        /v1/operator/servers
        """);

    /// <summary>Lists of local and imported rows. No import may change the rows without a <c>PeerName</c>.</summary>
    public static readonly RouteClass Labeled = new("""
        /v1/internal/ui/nodes
        /v1/internal/ui/services
        """);

    /// <summary>Event streams. Without <c>?peer=</c>, no import may cause an event.</summary>
    public static readonly RouteClass Streams = new("""
        /v1/stream/health/service/ $service
        /v1/stream/kv/ ?recurse
        """);

    /// <summary>
    /// Writes that name catalog rows, each with a body that names an imported row. No such write may find or change the row.
    /// </summary>
    public static readonly (string Pattern, string Body, bool MustFail)[] Writes =
    [
        ("/v1/catalog/register", """{"Node":"faraway","Address":"10.0.0.1","PeerName":"east"}""", true),
        ("/v1/catalog/deregister", """{"Node":"faraway"}""", false),
        ("/v1/catalog/deregister", """{"Node":"faraway","PeerName":"east"}""", true),
        ("/v1/coordinate/update", """{"Node":"faraway","Coord":{"Vec":[0,0,0,0,0,0,0,0],"Error":1,"Adjustment":0,"Height":1}}""", false),
        ("/v1/internal/service-virtual-ip", """{"Service":"faronly","ManualVIPs":["192.0.2.1"]}""", false),
        ("/v1/session/create", """{"Node":"faraway","NodeChecks":[]}""", true),
        ("/v1/txn", """[{"Node":{"Verb":"get","Node":{"Node":"faraway"}}}]""", true),
        ("/v1/txn", """[{"Service":{"Verb":"get","Node":"faraway","Service":{"ID":"web"}}}]""", true),
        ("/v1/txn", """[{"Node":{"Verb":"delete","Node":{"Node":"faraway"}}}]""", false),
    ];

    /// <summary>Routes that the walk does not request.</summary>
    public static readonly string[] Skipped =
    [
        // These describe the imports. The test restores a snapshot instead.
        "/v1/peerings", "/v1/peering/", "/v1/peering/token", "/v1/peering/establish", "/v1/operator/peering-health",
        "/v1/operator/peering-resume/", "/v1/snapshot",
        // These have no access to the catalog.
        .. """
        / /ui/ /robots.txt /api/ /debug/pprof/ /v1/acl/auth-method /v1/acl/auth-method/ /v1/acl/binding-rule /v1/acl/binding-rule/
        /v1/acl/bootstrap /v1/acl/clone/ /v1/acl/create /v1/acl/destroy/ /v1/acl/info/ /v1/acl/list /v1/acl/login /v1/acl/logout
        /v1/acl/policy /v1/acl/policy/ /v1/acl/policy/name/ /v1/acl/replication /v1/acl/role /v1/acl/role/ /v1/acl/role/name/
        /v1/acl/rules/translate /v1/acl/rules/translate/ /v1/acl/templated-policies /v1/acl/templated-policy/name/
        /v1/acl/templated-policy/preview/ /v1/acl/token /v1/acl/token/ /v1/acl/token/self /v1/acl/update
        /v1/agent/check/deregister/ /v1/agent/check/fail/ /v1/agent/check/pass/ /v1/agent/check/register /v1/agent/check/update/
        /v1/agent/check/run/ /v1/agent/check-runs
        /v1/agent/check/warn/ /v1/agent/connect/authorize /v1/agent/connect/ca/leaf/ /v1/agent/force-leave/ /v1/agent/host /v1/agent/join/
        /v1/agent/leave /v1/agent/maintenance /v1/agent/metrics/stream /v1/agent/monitor /v1/agent/reload /v1/agent/service/deregister/
        /v1/agent/service/maintenance/ /v1/agent/service/register /v1/agent/tls/issuer /v1/agent/token/ /v1/agent/top /v1/agent/version
        /v1/config /v1/connect/intentions/ /v1/event/fire/ /v1/internal/acl/authorize /v1/internal/ui/metrics-proxy/ /v1/kv-history/
        /v1/kv-refresh/ /v1/kv-rollback/ /v1/operator/autopilot/configuration /v1/operator/keyring /v1/operator/kv-history
        /v1/operator/kv-history/ /v1/operator/kv-replication /v1/operator/raft/peer /v1/operator/raft/recover /v1/operator/raft/state-level
        /v1/operator/raft/transfer-leader /v1/session/destroy/ /v1/session/info/ /v1/session/renew/
        """.Split([' ', '\n']),
    ];

    public static IEnumerable<string> Patterns => new[] { Catalog, Stable, Volatile, Labeled, Streams }
        .SelectMany(static each => each.Patterns).Concat(Writes.Select(static write => write.Pattern)).Concat(Skipped);
}

/// <summary>The routes of one class in <see cref="RouteClasses"/>.</summary>
internal sealed class RouteClass(string lines)
{
    private readonly string[][] _routes = [.. lines.Split('\n').Select(static line => line.Split(' '))];

    public IEnumerable<string> Patterns => _routes.Select(static words => words[0]);

    public IEnumerable<string> Paths => _routes.SelectMany(
        static words => words.Skip(1).SelectMany(Expand).DefaultIfEmpty(""), static (words, suffix) => words[0] + suffix);

    private static string[] Expand(string suffix) => suffix switch
    {
        "$service" => ["web", RemoteCatalogs.Service],
        "$node" => ["n1", RemoteCatalogs.Node],
        _ => [suffix],
    };
}
