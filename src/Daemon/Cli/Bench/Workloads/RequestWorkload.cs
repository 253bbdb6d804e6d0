namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>A workload whose connections each have one request in flight. Its load is the rate.</summary>
internal abstract class RequestWorkload(BenchTarget target, BenchData data) : Workload(target, data)
{
    private readonly List<BenchExchange> _exchanges = [];

    public override string Unit => "requests per second";

    public override async Task<BenchResult> MeasureAsync(long load, BenchTally tally)
    {
        Activity = "connecting";
        await ConnectAsync();
        while (_exchanges.Count < Flags.Connections) _exchanges.Add(CreateExchange(_exchanges.Count));
        Activity = null;
        var plan = new BenchPlan { Exchanges = _exchanges, Duration = Flags.Duration, Grace = Flags.Grace, Rate = load };
        StepUsage usage = await StepUsage.MeasureAsync(Flags.ProcessIds, () => new BenchRun(plan, tally).ExecuteAsync(Target.Interrupted));
        return new BenchResult(Flags.Connections, load, tally, usage);
    }

    protected virtual Task ConnectAsync() => Channels.GrowAsync(Flags.Connections);

    protected abstract BenchExchange CreateExchange(int connection);

    protected BenchExchange Repeat(int connection, byte[] request, bool needsResult = false) =>
        cancellation => Channels.All[connection].ExchangeAsync(request, needsResult, cancellation);

    protected BenchExchange Repeat(int connection, CountingRequest request) =>
        cancellation => Channels.All[connection].ExchangeAsync(request.Advance(), needsResult: true, cancellation);
}
