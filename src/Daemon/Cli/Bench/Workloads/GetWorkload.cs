namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>All connections read the same key.</summary>
internal sealed class GetWorkload(BenchTarget target, BenchData data) : RequestWorkload(target, data)
{
    public override string Title => "reading one key";

    protected override Task CreateDataAsync() => Requests.WriteFirstKeyAsync();

    protected override BenchExchange CreateExchange(int connection) => Repeat(connection, Requests.EncodeKeyRead());
}
