using System.Text;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using static Consul.Fast.Storage.Records.CheckStatus;

namespace Consul.Fast.Daemon.Cli.Demo;

/// <summary>
/// The sample data of one datacenter. Its nodes exist only in the catalog and have addresses reserved for documentation. No agent runs
/// their checks, so the results stay as written and nothing is dialed. Every write is safe to retry.
/// </summary>
/// <param name="datacenterNumber">Selects the nodes' addresses. The primary datacenter is number 1.</param>
internal abstract class SampleData(string datacenter, int datacenterNumber, string token)
{
    private const string Healthy = "200 OK";
    private const int SidecarPortOffset = 20_000;

    private static readonly Instance[] s_instances =
    [
        new("storefront", 8080, Node: 1, ["v2"], Passing, Healthy),
        new("storefront", 8080, Node: 2, ["v2"], Passing, Healthy),
        new("storefront", 8080, Node: 3, ["v3", "canary"], Passing, Healthy),
        new("api", 9090, Node: 1, [], Passing, Healthy),
        new("api", 9090, Node: 2, [], Passing, Healthy),
        new("api", 9090, Node: 3, [], Critical, "connect: connection refused"),
        new("payments", 7070, Node: 2, [], Critical, "503 Service Unavailable: the payment provider rejected the API key"),
        new("payments", 7070, Node: 3, [], Critical, "503 Service Unavailable: the payment provider rejected the API key"),
        new("database", 5432, Node: 1, ["primary"], Passing, "accepting connections"),
        new("database", 5432, Node: 2, ["replica"], Warning, "replication lag is 42s"),
        new("cache", 6379, Node: 1, [], Passing, "PONG"),
    ];

    private static readonly (string Key, string Value)[] s_keys =
    [
        ("config/storefront/title", "Demo Shop"),
        ("config/storefront/theme", "dark"),
        ("config/api/timeout", "5s"),
        ("config/api/limits.json", """{"requests_per_second": 200, "burst": 50}"""),
        ("config/payments/currency", "EUR"),
        ("features/new-checkout", "true"),
    ];

    private static readonly (string Source, string Destination, string Action, string Description)[] s_intentions =
    [
        ("storefront", "api", "allow", "The storefront reads and orders through the API"),
        ("api", "database", "allow", "The API stores orders"),
        ("api", "cache", "allow", "The API caches products"),
        ("api", "payments", "allow", "The API charges customers"),
        ("storefront", "database", "deny", "The storefront must use the API"),
        ("*", "payments", "deny", "Only the API may charge customers"),
    ];

    /// <summary>The topology. An intention denies the connection from the storefront to the database.</summary>
    private static readonly Dictionary<string, string[]> s_upstreams = new(StringComparer.Ordinal)
    {
        ["storefront"] = ["api", "database"],
        ["api"] = ["database", "cache", "payments"],
    };

    public async Task WriteAsync()
    {
        await Task.WhenAll(s_instances.Select(RegisterAsync));
        await Task.WhenAll(s_keys.Select(pair => PutAsync(pair.Key, pair.Value)));
        // Secondary datacenters replicate the intentions.
        if (datacenterNumber > 1) return;
        foreach ((string source, string destination, string action, string description) in s_intentions)
        {
            var intention = new Intention
            {
                SourceName = source,
                DestinationName = destination,
                Action = action,
                Description = description,
            };
            await CallAsync(
                IntentionMethods.Apply,
                new IntentionRequest { Datacenter = datacenter, Token = token, Op = IntentionRequest.Upsert, Intention = intention });
        }
    }

    /// <summary>Sends a write to the servers, and throws if it fails.</summary>
    protected abstract Task CallAsync<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request);

    private Task PutAsync(string key, string value)
    {
        var entry = new DirEntry { Key = Encoding.UTF8.GetBytes(key), Value = Encoding.UTF8.GetBytes(value) };
        return CallAsync(KvsMethods.Apply, new KvsRequest { Datacenter = datacenter, Token = token, Op = KvsOp.Set, DirEnt = entry });
    }

    private async Task RegisterAsync(Instance instance)
    {
        RegisterRequest registration = CreateRegistration(instance);
        await CallAsync(CatalogMethods.Register, registration);
        await CallAsync(CatalogMethods.Register, registration with { Service = CreateSidecar(registration.Service!), Check = null });
    }

    private RegisterRequest CreateRegistration(Instance instance)
    {
        string node = $"demo-{instance.Node}";
        string id = $"{instance.Service}-{instance.Node}";
        return new RegisterRequest
        {
            Datacenter = datacenter,
            Token = token,
            Node = node,
            Address = $"192.0.2.{(10 * datacenterNumber) + instance.Node}",
            Service = new NodeService { Id = id, Service = instance.Service, Port = instance.Port, Tags = instance.Tags },
            Check = new HealthCheck
            {
                Node = node,
                CheckId = $"service:{id}",
                Name = $"{instance.Service} health",
                ServiceId = id,
                Status = instance.Status,
                Output = instance.Output,
                Notes = "Sample data. This check does not run.",
            },
        };
    }

    private static NodeService CreateSidecar(NodeService service) => new()
    {
        Kind = ServiceKinds.ConnectProxy,
        Id = $"{service.Id}-sidecar-proxy",
        Service = $"{service.Service}-sidecar-proxy",
        Port = SidecarPortOffset + service.Port,
        Proxy = new ServiceProxy
        {
            DestinationServiceName = service.Service,
            DestinationServiceId = service.Id,
            LocalServicePort = service.Port,
            Upstreams = [.. s_upstreams.GetValueOrDefault(service.Service, []).Select(CreateUpstream)],
        },
    };

    private static ProxyUpstream CreateUpstream(string service, int index) =>
        new() { DestinationType = "service", DestinationName = service, LocalBindPort = 10_000 + index };

    private sealed record Instance(string Service, int Port, int Node, string[] Tags, string Status, string Output);
}
