using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>
/// A workload whose connections each have one request in flight. Its load is the rate. Without <c>-connections</c>, a step starts with
/// twice the connections that its rate needs at light load, and adds more while requests are overdue.
/// </summary>
internal abstract class RequestWorkload(BenchTarget target, BenchData data) : Workload(target, data)
{
    public const string RequestsPerSecond = "requests per second";

    /// <summary>Requests that take this many times as long as the fastest have queued in the cluster, not in the generator.</summary>
    private const int QueueingFactor = 10;

    private readonly List<BenchExchange> _exchanges = [];
    private ConnectionBudget? _limit;
    private TimeSpan? _firstServiceTime;
    private long _load;

    public override string Unit => RequestsPerSecond;

    /// <summary>The most connections, and why.</summary>
    private ConnectionBudget Limit => _limit ??= Budget?.Connections < Flags.RequestConnectionsMax ? Budget : new(
        Flags.RequestConnectionsMax,
        Flags.ConnectsOnDemand ? "bench opens no more on demand; pass a higher -connections" : "raise -connections, or omit it");

    /// <summary>Whether the rate occupied the connections, although the cluster responded in time, and without queueing.</summary>
    public static bool IsConnectionLimited(BenchResult step, long maxP99) => step.Tally is { Successes: > 0, MeanServiceTime: var mean }
        && step.Rate * mean.TotalSeconds >= 0.9 * step.Connections
        && mean.TotalNanoseconds <= maxP99 && mean <= QueueingFactor * step.Tally.MinServiceTime;

    public override async Task<BenchResult> MeasureAsync(long load, BenchTally tally)
    {
        // The writes of a failed step would add to this step's load, and their connections count toward the agent's limit.
        Activity = "waiting for the previous step's writes";
        await Data.Abandoned.WaitAsync().WaitAsync(Target.Interrupted);
        Activity = "connecting";
        await PrepareConnectionsAsync(load);
        Activity = null;
        var plan = new BenchPlan
        {
            Exchanges = [.. _exchanges],
            Duration = Flags.Duration,
            Grace = Flags.Grace,
            Rate = load,
            AddConnections = Flags.ConnectsOnDemand ? AddConnectionsAsync : null,
        };
        StepUsage usage = await StepUsage.MeasureAsync(Flags.ProcessIds, () => new BenchRun(plan, tally).ExecuteAsync(Target.Interrupted));
        _firstServiceTime ??= tally.MeanServiceTime;
        var step = new BenchResult(_exchanges.Count, load, tally, usage);
        return IsConnectionLimited(step, Flags.MaxP99) ? step with { ConnectionLimit = DescribeLimit(step) } : step;
    }

    /// <summary>Prepares connections until there are that many.</summary>
    protected virtual Task ConnectAsync(int count, CancellationToken cancellation) => Channels.GrowAsync(count, cancellation);

    /// <summary>Estimates the latency of an idle cluster, on the first connection.</summary>
    protected virtual Task<TimeSpan> MeasureRoundTripAsync() => Channels.MeasureRoundTripAsync();

    protected abstract BenchExchange CreateExchange(int connection);

    protected BenchExchange Repeat(int connection, byte[] request, bool needsResult = false)
    {
        HttpChannel channel = Channels.All[connection];
        return cancellation => channel.ExchangeAsync(request, needsResult, cancellation);
    }

    protected BenchExchange Repeat(int connection, CountingRequest request)
    {
        HttpChannel channel = Channels.All[connection];
        return cancellation => channel.ExchangeAsync(request.Advance(), needsResult: true, cancellation);
    }

    private async Task PrepareConnectionsAsync(long load)
    {
        await GrowAsync(Flags.Connections, Target.Interrupted);
        if (!Flags.ConnectsOnDemand) return;
        TimeSpan latency = _firstServiceTime ?? await MeasureRoundTripAsync();
        int needed = (int)Math.Clamp(2 * load * latency.TotalSeconds, Flags.Connections, Flags.RequestConnectionsMax);
        // A step that failed may have opened many connections.
        if (load < _load) Shrink(needed);
        _load = load;
        while (_exchanges.Count < Math.Min(needed, Limit.Connections))
        {
            Target.Interrupted.ThrowIfCancellationRequested();
            await AddConnectionsAsync(Math.Min(_exchanges.Count, needed - _exchanges.Count), Target.Interrupted);
        }
    }

    /// <inheritdoc cref="BenchPlan.AddConnections"/>
    private async Task<IReadOnlyList<BenchExchange>> AddConnectionsAsync(int count, CancellationToken cancellation)
    {
        int before = _exchanges.Count;
        try
        {
            await GrowAsync((int)Math.Min(before + count, Limit.Connections), cancellation);
        }
        catch (Exception ex) when (ex is IOException or CallFailedException or OperationCanceledException)
        {
            // Another attempt could lock other programs out again.
            if (!cancellation.IsCancellationRequested) _limit = new ConnectionBudget(before, ex.Message);
            Shrink(before);
        }

        return _exchanges[before..];
    }

    private async Task GrowAsync(int count, CancellationToken cancellation)
    {
        await ConnectAsync(count, cancellation);
        while (_exchanges.Count < count) _exchanges.Add(CreateExchange(_exchanges.Count));
    }

    private void Shrink(int count)
    {
        Channels.Shrink(count);
        if (_exchanges.Count > count) _exchanges.RemoveRange(count, _exchanges.Count - count);
    }

    private string DescribeLimit(BenchResult step) =>
        $"bench kept its {step.Connections:N0} connections busy at "
        + $"{BenchText.FormatRounded((long)step.Tally.MeanServiceTime.TotalNanoseconds)} per request, so the cluster may hold more: "
        + (step.Connections < Limit.Connections ? "they opened too slowly; pass a higher -connections" : Limit.Reason);
}
