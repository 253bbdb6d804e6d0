using Consul.Fast.Daemon.Agent;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Agent;

public sealed class SidecarRegistrationTests
{
    private static readonly AgentSettings s_settings = new() { SidecarPortMin = 21000, SidecarPortMax = 21002 };

    private static readonly ServiceDefinition s_web = new()
    {
        Id = "web-1",
        Name = "web",
        Port = 8080,
        Address = "10.0.0.1",
        Tags = ["a"],
        Meta = SortedMap<string>.Create([new("k", "v")]),
    };

    [Fact]
    public void Empty_definition_inherits_from_its_service()
    {
        SidecarRegistration sidecar = Register(new ServiceDefinition())!;
        NodeService service = sidecar.Service;
        Assert.Equal(("web-1-sidecar-proxy", "web-sidecar-proxy", "connect-proxy"), (service.Id, service.Service, service.Kind));
        Assert.Equal(("10.0.0.1", 21000, true), (service.Address, service.Port, service.LocallyRegisteredAsSidecar));
        Assert.Equal(["a"], service.Tags);
        Assert.Same(s_web.Meta, service.Meta);
        Assert.Equal(("web", "web-1"), (service.Proxy.DestinationServiceName, service.Proxy.DestinationServiceId));
        Assert.Equal(("127.0.0.1", 8080), (service.Proxy.LocalServiceAddress, service.Proxy.LocalServicePort));
        Assert.Equal("own", sidecar.Token);
        Assert.Equal(
            [("service:web-1-sidecar-proxy:1", "10.0.0.1:21000", ""), ("service:web-1-sidecar-proxy:2", "", "web-1")],
            sidecar.Checks.Select(static check => (check.CheckId, check.Tcp, check.AliasService)));
    }

    [Fact]
    public void Explicit_values_override_the_defaults()
    {
        SidecarRegistration sidecar = Register(new ServiceDefinition
        {
            Name = "edge",
            Port = 99,
            Address = "10.0.0.2",
            Tags = ["b"],
            Token = "its",
            Check = new CheckType { TtlNs = 1 },
            Proxy = new ServiceProxy { LocalServicePort = 81, LocalServiceAddress = "::1" },
        })!;
        Assert.Equal(("edge", 99, "10.0.0.2", "its"), (sidecar.Service.Service, sidecar.Service.Port, sidecar.Service.Address, sidecar.Token));
        Assert.Equal(["b"], sidecar.Service.Tags);
        Assert.Equal(("::1", 81), (sidecar.Service.Proxy.LocalServiceAddress, sidecar.Service.Proxy.LocalServicePort));
        Assert.Equal("service:web-1-sidecar-proxy", Assert.Single(sidecar.Checks).CheckId);
    }

    [Fact]
    public void Ports_are_assigned_in_order_and_reused()
    {
        NodeService first = Sidecar("a", 21000), own = Sidecar("web-1", 21002);
        Assert.Equal(21001, Register(new ServiceDefinition(), registered: [first])!.Service.Port);
        Assert.Equal(21002, Register(new ServiceDefinition(), registered: [first, own])!.Service.Port);
    }

    [Theory]
    [InlineData(21000, 21000, "no port provided for sidecar_service and none left in the configured range [21000, 21000]")]
    [InlineData(0, 0, "no port provided for sidecar_service and auto-assignment disabled in config")]
    public void Without_a_port_there_is_no_sidecar(int min, int max, string expected)
    {
        var settings = new AgentSettings { SidecarPortMin = min, SidecarPortMax = max };
        Assert.Null(Register(new ServiceDefinition(), settings, [Sidecar("a", 21000)], expected));
    }

    [Fact]
    public async Task Sidecar_is_registered_and_removed_with_its_configured_service()
    {
        await using var harness = new AgentHarness();
        LocalAgent agent = harness.Host.Agent;
        ServiceDefinition web = s_web with { Connect = new ServiceConnect(false, new ServiceDefinition()) };
        Assert.Null(agent.Load(new ConfiguredDefinitions([web], [], SortedMap<string>.Empty)));
        Assert.Equal(["web-1", "web-1-sidecar-proxy"], agent.State.Services().Select(static service => service.Id).Order());
        Assert.Null(agent.State.Service("web-1")!.Connect.SidecarService);
        Assert.Null(agent.RemoveService("web-1"));
        Assert.Empty(agent.State.Services());
    }

    private static NodeService Sidecar(string of, int port) => new() { Id = SidecarRegistration.GetId(of), Port = port };

    private static SidecarRegistration? Register(
        ServiceDefinition sidecar, AgentSettings? settings = null, NodeService[]? registered = null, string? expected = null)
    {
        ServiceDefinition web = s_web with { Connect = new ServiceConnect(false, sidecar) };
        SidecarRegistration? found = SidecarRegistration.Create(web, "own", settings ?? s_settings, registered ?? [], out string? error);
        Assert.Equal(expected, error);
        return found;
    }
}
