using System.Net;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Server.Peering;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server.Peering;

public sealed class PeeringWarningTests
{
    [Theory]
    [InlineData("127.0.0.1", "10.0.0.1", false, true)]
    [InlineData("127.0.0.1", "10.0.0.1", true, false)]
    [InlineData("127.0.0.1", "127.0.0.1", false, false)]
    [InlineData("0.0.0.0", "10.0.0.1", false, false)]
    [InlineData("10.0.0.1", "192.0.2.1", false, false)]
    public void Token_warns_if_its_address_cannot_reach_the_listener(string listener, string advertised, bool isExternal, bool warns)
    {
        var addresses = new AddressConfig
        {
            GrpcTls = [ListenAddress.Ip(IPAddress.Parse(listener), 8503)],
            AdvertiseLan = IPAddress.Parse(advertised),
        };
        string warning = PeeringWarnings.ForToken(addresses, new PeeringToken { ManualServerAddresses = isExternal ? ["a:443"] : null });
        Assert.Equal(warns, warning.Contains($"listens only on {listener}:8503", StringComparison.Ordinal));
    }

    [Fact]
    public void Any_other_cluster_that_gets_the_exports_of_a_name_is_warned_of()
    {
        using var local = new CoreCluster("local");
        Assert.Equal("", PeeringWarnings.ForExports(local.State, "partner"));
        local.Export("partner", "payments");
        Assert.Contains("already lists services for partner", PeeringWarnings.ForDialer(local.State, new() { Name = "partner" }), StringComparison.Ordinal);

        ClusterPeering dialer = local.AddPeering("partner", acceptorId: "remote");
        local.Must(new PeeringTerminateRequest(dialer.Id));
        Assert.Equal("", PeeringWarnings.ForDialer(local.State, dialer));
        Assert.Contains("now receives its exports", PeeringWarnings.ForDialer(local.State, dialer with { PeerServerName = "other" }), StringComparison.Ordinal);
    }
}
