using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>Counts how often the target datacenter loses or changes its leader, by polling a route that needs no permission.</summary>
/// <param name="observed">Called for each election that a poll shows.</param>
internal sealed class ElectionCounter(BenchTarget target, Action observed)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(500);

    /// <summary>Null until a poll has succeeded, and empty while there is no leader.</summary>
    private string? _leader;

    /// <summary>Runs a step, and adds the elections since the previous step to its result.</summary>
    public async Task<BenchResult> ObserveAsync(Func<Task<BenchResult>> step)
    {
        long elections = await PollAsync();
        Task<BenchResult> running = step();
        while (!await running.EndsWithinAsync(s_interval, TimeProvider.System)) elections += await PollAsync();
        BenchResult result = await running;
        // A workload that reads the Raft term also sees a leader that was reelected between two polls.
        return result with { Elections = Math.Max(elections + await PollAsync(), result.Elections ?? 0) };
    }

    /// <summary>Waits a second, or up to <see cref="BenchTarget.Timeout"/> for a leader. No step counts the elections meanwhile.</summary>
    public async Task WaitForRecoveryAsync()
    {
        for (int polls = 0; polls < 2 || (_leader is "" && polls * s_interval < BenchTarget.Timeout); polls++)
        {
            await Task.Delay(s_interval, target.Interrupted);
            await PollAsync();
        }
    }

    private async Task<int> PollAsync()
    {
        using var timeout = new CancellationTokenSource(target.Flags.Grace);
        try
        {
            Reply reply = await target.Client.GetAsync("/v1/status/leader", cancellation: timeout.Token);
            if (!reply.TryRead(static root => root.Text(), out string? leader, out _)) return 0;
            (string? previous, _leader) = (_leader, leader);
            if (string.IsNullOrEmpty(previous) || previous == leader) return 0;
            observed();
            return 1;
        }
        catch (OperationCanceledException)
        {
            // The next successful poll shows a new leader.
            return 0;
        }
    }
}
