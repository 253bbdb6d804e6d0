namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>Reads the passing instances of a test service over HTTP.</summary>
internal sealed class HealthWorkload(BenchTarget target, BenchData data) : RequestWorkload(target, data)
{
    public override string Title => $"reading the health of {WorkloadRequests.Instances} instances";

    protected override string[] Resources => ["key", "node", "service"];

    protected override Task CreateDataAsync() => Requests.RegisterInstancesAsync();

    protected override BenchExchange CreateExchange(int connection) => Repeat(connection, Requests.EncodeHealthRead(), needsResult: true);
}
