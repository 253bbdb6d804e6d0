using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Tests.Http;

public sealed class AclEndpointTests
{
    [Theory]
    [InlineData("/v1/acl/tokens", "GET")]
    [InlineData("/v1/acl/bootstrap", "PUT")]
    [InlineData("/v1/acl/token/self", "GET")]
    [InlineData("/v1/acl/policy/name/global-management", "GET")]
    [InlineData("/v1/acl/role/some-id", "DELETE")]
    [InlineData("/v1/internal/acl/authorize", "POST")]
    public void Every_endpoint_is_routed_with_its_methods(string path, string method)
    {
        var routes = new RouteTable();
        AclEndpoint.MapDisabled(routes, new RpcServices(new MethodTable(), snapshots: null!));

        Route? route = routes.Match(path);

        Assert.NotNull(route);
        Assert.True(route.Allows(method));
        Assert.False(route.Allows("PATCH"));
    }
}
