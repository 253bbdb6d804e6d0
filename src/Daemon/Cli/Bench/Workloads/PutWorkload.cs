namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>The connections rewrite the keys of a <see cref="KeySpace"/>.</summary>
internal sealed class PutWorkload(BenchTarget target, BenchData data) : RequestWorkload(target, data)
{
    public override string Title => $"writing keys of {Flags.ValueSize} bytes";

    protected override bool WritesKeys => true;

    protected override Task CreateDataAsync() => Requests.PrepareKeyWritesAsync();

    protected override BenchExchange CreateExchange(int connection) => Repeat(connection, Requests.CreateKeyWrites(connection));
}
