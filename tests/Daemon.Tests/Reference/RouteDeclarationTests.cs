using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Routing;

namespace Consul.Fast.Daemon.Tests.Reference;

/// <summary>Pins what each HTTP route declares. The table omits routes that have only default traits.</summary>
public sealed class RouteDeclarationTests(DeclaredRoutes declared) : IClassFixture<DeclaredRoutes>
{
    private const string Expected = """
        /v1/acl/auth-method/ argument:AclObject
        /v1/acl/binding-rule/ argument:AclObject
        /v1/acl/bootstrap unsafe-to-retry
        /v1/acl/clone/ argument:Secret unsafe-to-retry
        /v1/acl/create unsafe-to-retry
        /v1/acl/destroy/ argument:Secret
        /v1/acl/info/ argument:Secret
        /v1/acl/policy/ argument:AclObject
        /v1/acl/policy/name/ argument:AclObject
        /v1/acl/role/ argument:AclObject
        /v1/acl/role/name/ argument:AclObject
        /v1/acl/rules/translate skips-audit
        /v1/acl/rules/translate/ argument:Secret
        /v1/acl/templated-policy/preview/ skips-audit
        /v1/acl/token/ argument:Secret
        /v1/agent/check-runs blocked-with:/v1/agent/checks
        /v1/agent/check/deregister/ argument:CatalogId audits-argument
        /v1/agent/check/fail/ argument:CatalogId audits-argument
        /v1/agent/check/pass/ argument:CatalogId audits-argument
        /v1/agent/check/register body:Node,Service
        /v1/agent/check/run/ argument:CatalogId audits-argument blocked-with:/v1/agent/check/update/
        /v1/agent/check/update/ argument:CatalogId body:Node,Service audits-argument
        /v1/agent/check/warn/ argument:CatalogId audits-argument
        /v1/agent/connect/authorize skips-audit
        /v1/agent/connect/ca/leaf/ argument:Service
        /v1/agent/force-leave/ argument:Node audits-argument
        /v1/agent/health/service/id/ argument:CatalogId
        /v1/agent/health/service/name/ argument:Service
        /v1/agent/join/ audits-argument
        /v1/agent/metrics/stream blocked-with:/v1/agent/metrics
        /v1/agent/service/ argument:CatalogId
        /v1/agent/service/deregister/ argument:CatalogId audits-argument
        /v1/agent/service/maintenance/ argument:CatalogId audits-argument
        /v1/agent/service/register body:Node,Service
        /v1/agent/tls/issuer audits-argument blocked-with:/v1/agent/reload
        /v1/agent/token/ argument:Secret audits-argument
        /v1/agent/top blocked-with:/v1/agent/monitor
        /v1/catalog/connect/ argument:Service counter:catalog_service_nodes
        /v1/catalog/datacenters counter:catalog_datacenters
        /v1/catalog/deregister body:Node,Service counter:catalog_deregister
        /v1/catalog/gateway-services/ argument:Service
        /v1/catalog/node-services/ argument:Node counter:catalog_node_service_list
        /v1/catalog/node/ argument:Node counter:catalog_node_services
        /v1/catalog/nodes counter:catalog_nodes
        /v1/catalog/register body:Node,Service counter:catalog_register
        /v1/catalog/service/ argument:Service counter:catalog_service_nodes
        /v1/catalog/services counter:catalog_services
        /v1/config/ argument:CatalogId
        /v1/connect/ca/configuration unsafe-to-retry
        /v1/coordinate/node/ argument:Node
        /v1/coordinate/update body:Node
        /v1/discovery-chain/ argument:Service skips-audit
        /v1/event/fire/ argument:Event unsafe-to-retry
        /v1/exported-services blocked-with:/v1/config/
        /v1/health/checks/ argument:Service
        /v1/health/connect/ argument:Service
        /v1/health/ingress/ argument:Service
        /v1/health/node/ argument:Node
        /v1/health/service/ argument:Service
        /v1/health/state/ argument:Public
        /v1/internal/acl/authorize skips-audit
        /v1/internal/ui/catalog-overview blocked-with:/v1/internal/ui/services,/v1/internal/ui/nodes
        /v1/internal/ui/exported-services blocked-with:/v1/internal/ui/services
        /v1/internal/ui/gateway-intentions/ argument:Service
        /v1/internal/ui/gateway-services-nodes/ argument:Service
        /v1/internal/ui/history blocked-with:/v1/agent/metrics
        /v1/internal/ui/keys blocked-with:/v1/kv/
        /v1/internal/ui/node/ argument:Node
        /v1/internal/ui/outages blocked-with:/v1/internal/ui/services,/v1/internal/ui/nodes
        /v1/internal/ui/service-topology/ argument:Service
        /v1/kv-history/ blocked-with:/v1/kv/
        /v1/kv-refresh/ argument:Key blocked-with:/v1/kv/
        /v1/kv-rollback/ audits-argument blocked-with:/v1/kv/
        /v1/kv/ argument:Key audits-argument
        /v1/operator/raft/recover blocked-with:/v1/operator/raft/peer
        /v1/operator/raft/transfer-leader unsafe-to-retry
        /v1/operator/servers blocked-with:/v1/operator/raft/configuration
        /v1/operator/peering-health blocked-with:/v1/peering/,/v1/peerings
        /v1/operator/peering-resume/ blocked-with:/v1/peering/
        /v1/peering/establish unsafe-to-retry
        /v1/peering/token unsafe-to-retry
        /v1/query/ argument:Query
        /v1/session/create body:Session
        /v1/session/destroy/ argument:Secret
        /v1/session/info/ argument:Secret
        /v1/session/node/ argument:Node
        /v1/session/renew/ argument:Secret skips-audit
        /v1/snapshot unsafe-to-retry
        /v1/stream/health/service/ blocked-with:/v1/health/service/
        /v1/stream/kv/ blocked-with:/v1/kv/
        """;

    [Fact]
    public void Routes_declare_the_expected_traits()
    {
        string[] actual = [.. declared.Table.Routes.Select(Describe).Where(static row => row.Contains(' '))];
        string[] expected = Expected.Split('\n');
        ReferencePage.AssertNone(
            actual.Except(expected).Select(static row => "declared: " + row)
                .Concat(expected.Except(actual).Select(static row => "expected: " + row)),
            "Check the route's declaration, then update the table in this test.");
    }

    [Fact]
    public void Logs_hide_every_secret_argument()
    {
        const string Secret = "7c1d4e52-90ab-4f3e-8d21-5b6a7c8d9e0f";
        Route[] routes =
            [.. declared.Table.Routes.Where(static route => route.Traits.Argument is PathArgument.Secret or PathArgument.Query)];
        Assert.NotEmpty(routes);
        Assert.All(routes, static route => Assert.DoesNotContain(Secret, LogUrl.Redact(route.Pattern + Secret), StringComparison.Ordinal));
    }

    private static string Describe(Route route)
    {
        RouteTraits traits = route.Traits;
        return route.Pattern
            + (traits.Argument == PathArgument.Hidden ? "" : $" argument:{traits.Argument}")
            + (traits.BodyPermission is { } resources ? $" body:{string.Join(',', resources)}" : "")
            + (traits.Counter is { } counter ? $" counter:{counter}" : "")
            + (traits.Audit is null ? "" : " audits-argument")
            + (traits.SkipsAudit ? " skips-audit" : "")
            + (traits.IsUnsafeToRetry ? " unsafe-to-retry" : "")
            + (traits.BlockedWith is { Length: > 0 } older ? $" blocked-with:{string.Join(',', older)}" : "");
    }
}
