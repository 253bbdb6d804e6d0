using System.Diagnostics;
using System.Net.Sockets;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>
/// Runs a benchmark plan. At a fixed rate, latency is measured from each request's scheduled time to avoid coordinated omission: a
/// one-second server stall delays every request due in that second, not just one per connection.
/// </summary>
internal sealed class BenchRun
{
    private const string NoResponse = "no response by the end of the run";

    /// <summary>The delay before reconnecting after a connection fails.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    private readonly BenchPlan _plan;
    private readonly Lane[] _lanes;
    private long _begin;

    public BenchRun(BenchPlan plan)
    {
        _plan = plan;
        _lanes = [.. Enumerable.Range(0, plan.Connections).Select(static _ => new Lane())];
    }

    /// <summary>The number of responses so far, including errors.</summary>
    public long ResponseCount => _lanes.Sum(static lane => Volatile.Read(ref lane.ResponseCount));

    /// <summary>
    /// Opens all connections first, so that a wrong address fails before measurement starts, then sends requests for the plan's duration.
    /// </summary>
    /// <param name="begun">Called when all connections are open.</param>
    public async Task<BenchResult> ExecuteAsync(Action begun, CancellationToken cancellation)
    {
        var connections = new BenchConnection[_plan.Connections];
        try
        {
            for (int i = 0; i < connections.Length; i++) connections[i] = new BenchConnection(await _plan.Connect(cancellation));
            begun();
            _begin = Stopwatch.GetTimestamp();
            TimeSpan ownCpu = Environment.CpuUsage.TotalTime;
            using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            end.CancelAfter(_plan.Duration);
            using var giveUp = new CancellationTokenSource();
            using CancellationTokenRegistration ending = end.Token.Register(() => giveUp.CancelAfter(_plan.Grace));
            await Task.WhenAll(connections.Select(
                (_, number) => Task.Run(() => WorkAsync(connections, number, end.Token, giveUp.Token), CancellationToken.None)));
            return Sum(Stopwatch.GetElapsedTime(_begin), Environment.CpuUsage.TotalTime - ownCpu);
        }
        finally
        {
            foreach (BenchConnection? connection in connections) connection?.Dispose();
        }
    }

    private async Task WorkAsync(BenchConnection[] connections, int number, CancellationToken end, CancellationToken giveUp)
    {
        Lane lane = _lanes[number];
        byte[][] requests = _plan.Requests(number);
        // Always send at least one request: on a busy machine, a short run may end before this task starts.
        for (long turn = 0; turn == 0 || !end.IsCancellationRequested; turn++)
        {
            bool isRequesting = false;
            try
            {
                long start = await WaitForTurnAsync(turn, number, end);
                isRequesting = true;
                await connections[number].SendAsync(requests[turn % requests.Length], giveUp);
                BenchResponse response = await connections[number].ReceiveAsync(giveUp);
                isRequesting = false;
                lane.Latencies.Add((long)Stopwatch.GetElapsedTime(start).TotalNanoseconds);
                if (!response.IsGood) lane.Fail($"status {response.Status}");
                Volatile.Write(ref lane.ResponseCount, lane.ResponseCount + 1);
                if (response.Closes) connections[number] = await RenewAsync(connections[number], end);
            }
            catch (OperationCanceledException)
            {
                if (isRequesting) lane.Fail(NoResponse);
                return;
            }
            catch (Exception broken) when (broken is IOException or SocketException)
            {
                lane.Fail(broken.Message);
                await ReconnectAsync(connections, number, end);
            }
        }
    }

    /// <returns>The timestamp from which the request's latency is measured.</returns>
    private async ValueTask<long> WaitForTurnAsync(long turn, int number, CancellationToken end)
    {
        if (_plan.Rate == 0) return Stopwatch.GetTimestamp();
        double seconds = ((turn * (double)_plan.Connections) + number) / _plan.Rate;
        long due = _begin + (long)(seconds * Stopwatch.Frequency);
        TimeSpan early = Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), due);
        if (early <= TimeSpan.Zero) return due;
        await Task.Delay(early, end);
        // Don't attribute timer delay to the server.
        return Stopwatch.GetTimestamp();
    }

    private async Task<BenchConnection> RenewAsync(BenchConnection old, CancellationToken end)
    {
        old.Dispose();
        return new BenchConnection(await _plan.Connect(end));
    }

    private async Task ReconnectAsync(BenchConnection[] connections, int number, CancellationToken end)
    {
        connections[number].Dispose();
        while (!end.IsCancellationRequested)
        {
            await Task.Delay(RetryInterval, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            try
            {
                connections[number] = new BenchConnection(await _plan.Connect(end));
                return;
            }
            catch (Exception away) when (away is IOException or SocketException or OperationCanceledException)
            {
                // Retry until the run ends.
            }
        }
    }

    private BenchResult Sum(TimeSpan elapsed, TimeSpan ownCpu)
    {
        var latencies = new LatencyHistogram();
        var failures = new SortedDictionary<string, long>(StringComparer.Ordinal);
        foreach (Lane lane in _lanes)
        {
            latencies.Add(lane.Latencies);
            foreach ((string reason, long count) in lane.Failures) failures[reason] = failures.GetValueOrDefault(reason) + count;
        }

        return new BenchResult(_plan, elapsed, latencies, failures, ownCpu);
    }

    /// <summary>Per-connection statistics. Only the owning connection modifies them.</summary>
    private sealed class Lane
    {
        public long ResponseCount;

        public LatencyHistogram Latencies { get; } = new();

        public Dictionary<string, long> Failures { get; } = [];

        public void Fail(string reason) => Failures[reason] = Failures.GetValueOrDefault(reason) + 1;
    }
}
