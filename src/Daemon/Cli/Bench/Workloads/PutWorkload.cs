namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>Each connection writes its own keys.</summary>
internal sealed class PutWorkload(BenchTarget target, BenchData data) : RequestWorkload(target, data)
{
    public override string Title => $"writing keys of {Flags.ValueSize} bytes";

    protected override bool WritesKeys => true;

    /// <summary>Shows the agent's error before the run if it rejects values of this size.</summary>
    protected override Task CreateDataAsync() => Requests.WriteFirstKeyAsync();

    protected override BenchExchange CreateExchange(int connection) => Repeat(connection, Requests.CreateKeyWrites(connection));
}
