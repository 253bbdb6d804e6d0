using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>Counts how often the target datacenter loses or changes its leader, by polling a route that needs no permission.</summary>
internal sealed class ElectionCounter(BenchTarget target)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(500);

    private string _leader = "";

    /// <summary>Runs a step, and adds the elections since the previous step to its result.</summary>
    public async Task<BenchResult> ObserveAsync(Func<Task<BenchResult>> step)
    {
        long elections = await PollAsync();
        Task<BenchResult> running = step();
        while (await Task.WhenAny(running, Task.Delay(s_interval)) != running) elections += await PollAsync();
        BenchResult result = await running;
        // A workload that reads the Raft term also sees a leader that was reelected between two polls.
        return result with { Elections = Math.Max(elections + await PollAsync(), result.Elections ?? 0) };
    }

    private async Task<int> PollAsync()
    {
        using var timeout = new CancellationTokenSource(target.Flags.Grace);
        try
        {
            Reply reply = await target.Client.GetAsync("/v1/status/leader", cancellation: timeout.Token);
            if (!reply.TryRead(static root => root.Text(), out string? leader, out _)) return 0;
            (string previous, _leader) = (_leader, leader);
            return previous.Length > 0 && previous != leader ? 1 : 0;
        }
        catch (OperationCanceledException)
        {
            // The next successful poll shows a new leader.
            return 0;
        }
    }
}
