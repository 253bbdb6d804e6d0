using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Demo;

/// <summary>A sample service without an agent. Its check dials one of the demo's servers, so killing that server makes it fail.</summary>
internal static class DemoExternalService
{
    public const string Settings = """external_checks { enabled = true, allowed_networks = ["127.0.0.1/32"] }""";

    private const string Name = "managed-db";

    public static RegisterRequest CreateRegistration(DemoNode target) => new()
    {
        Datacenter = target.Datacenter,
        Node = Name,
        Address = "127.0.0.1",
        NodeMeta = ExternalCheckConfig.DefaultNodeMeta,
        Service = new NodeService { Id = Name, Service = Name, Port = target.Ports.Http },
        Check = new HealthCheck
        {
            Node = Name,
            CheckId = $"service:{Name}",
            Name = $"{Name} port",
            ServiceId = Name,
            Status = CheckStatus.Passing,
            Notes = $"Sample data. This external check connects to {target.Name}.",
            Definition = new HealthCheckDefinition { Tcp = target.HttpAddress, IntervalNs = 2 * GoDuration.Second },
        },
    };
}
