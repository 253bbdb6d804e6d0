using System.Text;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>The requests and test data that several workloads share.</summary>
internal sealed class WorkloadRequests(BenchTarget target, BenchData data)
{
    public const int Instances = 15;

    private const string RegisterPath = "/v1/catalog/register";

    /// <summary>The service that is looked up.</summary>
    public string Service => data.Name + "-web";

    private KeySpace Keys => KeySpace.Fit(target.Flags.Connections, target.Flags.ValueSize);

    public string GetNode(int number) => $"{data.Name}-node-{number}";

    /// <summary>Returns an address from 198.18.0.0/15, which is reserved for benchmarks.</summary>
    public static string GetAddress(int node) => $"198.{18 + ((node >> 16) & 1)}.{(node >> 8) & 255}.{node & 255}";

    public Task WriteFirstKeyAsync(long version = 0) => target.PutAsync(
        "write a test key", BenchTarget.GetKeyPath(data.FirstKey), CreateValue(), new QueryText().Add("flags", $"{version}"));

    /// <param name="service">Null to register only the node.</param>
    public Task RegisterAsync(int node, string? service, long version = 0) =>
        target.PutAsync("register a test node", RegisterPath, FormatRegistration(node, service, $"{version}"));

    public async Task RegisterInstancesAsync()
    {
        for (int node = 1; node <= Instances; node++) await RegisterAsync(node, Service);
    }

    public byte[] EncodeKeyRead(QueryText? query = null) => target.EncodeRead(BenchTarget.GetKeyPath(data.FirstKey), query);

    public byte[] EncodeHealthRead() => target.EncodeRead($"/v1/health/service/{Service}", new QueryText().Add("passing"));

    /// <param name="key">Two digits.</param>
    public byte[] EncodeKeyWrite(int connection, string key, QueryText query, byte[] value) =>
        target.Client.RequestBytes(HttpMethod.Put, BenchTarget.GetKeyPath($"{data.Folder}{connection}/{key}"), query, value);

    /// <summary>Checks that the agent accepts the values of <see cref="CreateKeyWrites"/>, and warns if they need fewer keys.</summary>
    public Task PrepareKeyWritesAsync()
    {
        if (Keys.IsReduced)
        {
            target.Warn($"the test keys are limited to {KeySpace.BytesMax >> 20} MiB of each server's memory, "
                + $"so the run rewrites {Keys.Keys:N0} keys instead of 100 per connection");
        }

        return WriteFirstKeyAsync();
    }

    /// <summary>Cycles through a folder's keys. Each write changes the flags, because a no-op write may bypass the Raft log.</summary>
    public CountingRequest CreateKeyWrites(int connection)
    {
        byte[] value = CreateValue();
        (int folders, int count) = Keys;
        return new(digits => EncodeKeyWrite(
            connection % folders, digits[..count].PadRight(KeySpace.DigitsMax, '0'), new QueryText().Add("flags", "1" + digits[count..]),
            value));
    }

    /// <summary>Changes an instance of another service than <see cref="Service"/>, on another node.</summary>
    public CountingRequest CreateRegistrations(int connection) => new(digits => target.Client.RequestBytes(
        HttpMethod.Put, RegisterPath, new QueryText(), FormatRegistration(0, data.Name + "-job", $"{connection}-{digits}")));

    private byte[] CreateValue()
    {
        byte[] value = new byte[target.Flags.ValueSize];
        Random.Shared.NextBytes(value);
        return value;
    }

    private byte[] FormatRegistration(int node, string? service, string version)
    {
        string instance = service is null ? "" : $$"""
            ,"Service":{"ID":"{{service}}","Service":"{{service}}","Port":80,"Meta":{"version":"{{version}}"} },
            "Check":{"CheckID":"ready","Name":"ready","Status":"passing","ServiceID":"{{service}}"}
            """;
        return Encoding.UTF8.GetBytes($$"""
            { {{target.FormatCatalogFields(GetNode(node))}},"Address":"{{GetAddress(node)}}",
            "NodeMeta":{"{{BenchData.OwnerMetaKey}}":"{{data.Name}}"} {{instance}} }
            """);
    }
}
