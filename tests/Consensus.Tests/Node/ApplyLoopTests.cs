using Consul.Fast.Consensus.Node;
using Consul.Fast.Consensus.Tests.Fakes;
using Consul.Fast.Net.Metrics;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Consensus.Tests.Node;

public sealed class ApplyLoopTests
{
    /// <summary>The log has other data than the queue, so that the result shows where each entry came from.</summary>
    [Fact]
    public async Task Entries_beyond_the_queues_limit_are_read_from_the_log()
    {
        using var log = new FakeLogStore();
        var machine = new FakeMachine();
        var apply = new ApplyLoop(
            machine, log, new StatusPublisher(0, 1), new RaftMetrics(NoMetrics.Instance), NullLogger.Instance, static _ => { })
        {
            MaxQueuedBytes = 2 * "queue".Length,
        };
        log.Append([.. Enumerable.Range(1, 5).Select(static index => new LogEntry((ulong)index, 1, EntryType.Command, "log"u8.ToArray()))]);

        apply.Enqueue([Queued(1), Queued(2), Queued(3), Queued(4)]);
        await apply.RunAsync(static _ => true);
        apply.Enqueue([Queued(5)]);
        await apply.RunAsync(static _ => true);

        Assert.Equal(["queue", "queue", "log", "log", "queue"], machine.Applied);
    }

    private static CommittedEntry Queued(ulong index) => new(index, new LogEntry(index, 1, EntryType.Command, "queue"u8.ToArray()), null);
}
