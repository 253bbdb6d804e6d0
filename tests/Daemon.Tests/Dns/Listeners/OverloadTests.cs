using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Dns;
using Consul.Fast.Daemon.Dns.Listeners;
using Consul.Fast.Net.Datagrams;

namespace Consul.Fast.Daemon.Tests.Dns.Listeners;

/// <summary>Checks that the oldest queries are dropped under overload.</summary>
[Collection(nameof(Allocations))]
public sealed class OverloadTests
{
    [Fact]
    public void The_oldest_queries_are_dropped()
    {
        using var queue = new DatagramQueue();
        for (int i = 0; i < DatagramQueue.BatchesMax + 5; i++)
        {
            queue.Next.Clear();
            queue.Next.NextSlot[0] = (byte)i;
            queue.Next.Append(default, 1);
            Assert.Equal(i < DatagramQueue.BatchesMax ? 0 : 1, queue.Add());
        }

        for (int i = 5; i < DatagramQueue.BatchesMax + 5; i++)
        {
            DatagramBatch oldest = queue.Take();
            Assert.Equal(i, oldest.Payload(0)[0]);
            queue.Return(oldest);
        }

        Assert.True(queue.IsEmpty);
    }

    [Fact]
    public void Bursts_allocate_nothing()
    {
        using var queue = new DatagramQueue();
        Allocations.AssertNone(() =>
        {
            for (int burst = 0; burst < 10; burst++)
            {
                for (int i = 0; i < 12; i++) queue.Add();
                while (!queue.IsEmpty) queue.Return(queue.Take());
            }
        });
    }

    [Fact]
    public void The_longest_waiting_query_is_evicted()
    {
        var settings = new DnsSettings(new AgentConfig());
        PendingQuery[] searches = [.. Enumerable.Range(0, 4).Select(_ => PendingQuery.Rent(default, settings, 0))];
        var waiting = new PendingQueryList(2);
        waiting.Enter(searches[0]);
        waiting.Enter(searches[1]);
        waiting.Enter(searches[2]);
        Assert.Equal([true, false, false, false], searches.Select(static pending => pending.Stop.IsCancellationRequested));
        Assert.False(waiting.Leave(searches[0]));
        Assert.True(waiting.Leave(searches[1]));
        waiting.Enter(searches[3]);
        Assert.Equal(2, waiting.Count);
        Assert.False(searches[2].Stop.IsCancellationRequested);
        waiting.Clear();
        Assert.Equal([true, false, true, true], searches.Select(static pending => pending.Stop.IsCancellationRequested));
        Assert.Equal(0, waiting.Count);
    }
}
