using System.Net;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Watch;

namespace Consul.Fast.Daemon.Tests.Watch;

public sealed class OwnAgentTests
{
    private static readonly ListenAddress s_any = ListenAddress.Ip(IPAddress.Any, 8500);
    private static readonly ListenAddress s_own = ListenAddress.Ip(IPAddress.Parse("10.0.0.1"), 8500);
    private static readonly ListenAddress s_socket = ListenAddress.Unix("/run/consul.sock");

    [Fact]
    public void Specific_IP_address_is_preferred()
    {
        Assert.Equal("http://10.0.0.1:8500", GetAddress([s_any, s_socket, s_own]));
        Assert.Equal("http://127.0.0.1:8500", GetAddress([s_socket, s_any]));
        Assert.Equal("http://[::1]:8500", GetAddress([ListenAddress.Ip(IPAddress.IPv6Any, 8500)]));
        Assert.Equal("unix:///run/consul.sock", GetAddress([s_socket]));
        Assert.Null(GetAddress([]));
    }

    [Fact]
    public void Https_is_preferred_and_uses_the_agent_certificates()
    {
        var config = new AgentConfig
        {
            Addresses = new AddressConfig { Http = [s_own], Https = [ListenAddress.Ip(IPAddress.Any, 8501)] },
            Tls = new TlsConfig { CaFile = "ca", CertFile = "cert", KeyFile = "key", VerifyOutgoing = true },
        };
        var settings = LocalApiAddress.Settings(config)!;
        Assert.Equal(("https://127.0.0.1:8501", "ca", "cert", "key"), (settings.Address, settings.CaFile, settings.ClientCert, settings.ClientKey));
        Assert.True(settings.SslVerify);
        Assert.False(LocalApiAddress.Settings(config with { Tls = config.Tls with { VerifyOutgoing = false } })!.SslVerify);
        Assert.Equal("http://10.0.0.1:8500", LocalApiAddress.Settings(config with { Tls = new TlsConfig() })!.Address);
    }

    private static string? GetAddress(ListenAddress[] http) =>
        LocalApiAddress.Settings(new AgentConfig { Addresses = new AddressConfig { Http = http } })?.Address;
}
