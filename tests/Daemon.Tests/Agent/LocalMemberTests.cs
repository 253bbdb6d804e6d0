using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Gossip.Membership;

namespace Consul.Fast.Daemon.Tests.Agent;

public sealed class LocalMemberTests
{
    [Theory]
    [InlineData("", "", true, "")]
    [InlineData("/etc/ca.pem", "", true, "1")]
    [InlineData("", "/etc/ca", true, "1")]
    [InlineData("/etc/ca.pem", "", false, "")]
    public void Server_with_a_CA_advertises_use_tls(string file, string path, bool server, string expected)
    {
        var config = new AgentConfig
        {
            Server = new ServerConfig { Enabled = server },
            Tls = new TlsConfig { CaFile = file, CaPath = path },
        };
        Member lan = LocalMember.Create(config);
        Assert.Equal(expected, lan.Tag("use_tls"));
        if (config.Addresses.SerfWanAdvertise is not null) Assert.Equal(expected, LocalMember.CreateWan(config, lan).Tag("use_tls"));
    }

    /// <summary>
    /// Consul agents stay in legacy ACL mode until all servers, including the primary datacenter's, advertise the new ACL system.
    /// </summary>
    [Theory]
    [InlineData(true, "1")]
    [InlineData(false, "0")]
    public void Acl_mode_is_advertised_from_startup(bool isEnabled, string expected)
    {
        var address = new System.Net.IPEndPoint(System.Net.IPAddress.Loopback, 1);
        var config = new AgentConfig
        {
            Server = new ServerConfig { Enabled = true },
            Acl = new AclConfig { Enabled = isEnabled },
            Addresses = new AddressConfig { SerfWanAdvertise = address },
        };
        Member lan = LocalMember.Create(config);
        Assert.Equal((expected, expected), (lan.Tag("acls"), LocalMember.CreateWan(config, lan).Tag("acls")));
    }
}
