using Consul.Fast.Daemon.Envoy.Rbac;
using Consul.Fast.Daemon.Envoy.Resources;

namespace Consul.Fast.Daemon.Tests.Envoy;

public sealed class XdsResourceTests
{
    [Fact]
    public void Every_copy_of_a_listener_has_its_access_rules_and_an_alternative()
    {
        var alternative = new XdsResource("public", [1], []);
        var access = new ListenerAccess(new Dictionary<string, ChainAccess>());
        var listener = new XdsResource("public", [2], []) { IsProtected = true, Access = access, Alternative = alternative };
        XdsResource[] copies = [listener.WithGeneration(1), listener.WithAlternative(alternative), listener.WithSharedCertificates(null)];
        Assert.All(copies, copy => Assert.Equal((true, access, "public"), (copy.IsProtected, copy.Access, copy.Alternative?.Name)));
    }
}
