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
        Assert.Equal("http://10.0.0.1:8500", AddressOf([s_any, s_socket, s_own]));
        Assert.Equal("http://127.0.0.1:8500", AddressOf([s_socket, s_any]));
        Assert.Equal("http://[::1]:8500", AddressOf([ListenAddress.Ip(IPAddress.IPv6Any, 8500)]));
        Assert.Equal("unix:///run/consul.sock", AddressOf([s_socket]));
        Assert.Null(AddressOf([]));
    }

    [Fact]
    public void Https_is_preferred_and_uses_the_agent_certificates()
    {
        var config = new AgentConfig
        {
            Addresses = new AddressConfig { Http = [s_own], Https = [ListenAddress.Ip(IPAddress.Any, 8501)] },
            Tls = new TlsConfig { CaFile = "ca", CertFile = "cert", KeyFile = "key", VerifyOutgoing = true },
        };
        var settings = OwnAgent.Settings(config)!;
        Assert.Equal(("https://127.0.0.1:8501", "ca", "cert", "key"), (settings.Address, settings.CaFile, settings.ClientCert, settings.ClientKey));
        Assert.True(settings.SslVerify);
        Assert.False(OwnAgent.Settings(config with { Tls = config.Tls with { VerifyOutgoing = false } })!.SslVerify);
        Assert.Equal("http://10.0.0.1:8500", OwnAgent.Settings(config with { Tls = new TlsConfig() })!.Address);
    }

    private static string? AddressOf(ListenAddress[] http) =>
        OwnAgent.Settings(new AgentConfig { Addresses = new AddressConfig { Http = http } })?.Address;
}
