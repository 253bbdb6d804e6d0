using System.Collections.Concurrent;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Tests.Transport;

public sealed class HandshakeQueueTests
{
    private readonly ConcurrentQueue<string> _order = new();
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public async Task Admitted_handshakes_go_first_and_then_new_ones_in_order()
    {
        var queue = new HandshakeQueue(maxThreads: 1, waitingMax: 10, _time);
        Task[] turns;
        using (await OccupiedThread.TakeAsync(queue))
        {
            turns =
            [
                RecordAsync(queue.AdmitAsync(), "old"), RecordAsync(queue.ResumeAsync(), "first"),
                RecordAsync(queue.AdmitAsync(), "new"), RecordAsync(queue.ResumeAsync(), "second"),
            ];
        }

        await Task.WhenAll(turns).WaitAsync(Until.Deadline);
        Assert.Equal(["first", "second", "old", "new"], _order);
    }

    [Fact]
    public async Task Overdue_handshakes_go_last_and_newest_first()
    {
        var queue = new HandshakeQueue(maxThreads: 1, waitingMax: 10, _time);
        List<Task> turns = [];
        using (await OccupiedThread.TakeAsync(queue))
        {
            turns.AddRange("ab".Select(name => RecordAsync(queue.AdmitAsync(), name.ToString())));
            _time.Advance(HandshakeQueue.OverdueAfter);
            turns.AddRange("cd".Select(name => RecordAsync(queue.AdmitAsync(), name.ToString())));
        }

        await Task.WhenAll(turns).WaitAsync(Until.Deadline);
        Assert.Equal(["c", "d", "b", "a"], _order);
    }

    [Fact]
    public async Task A_full_queue_rejects_the_oldest_handshake()
    {
        var queue = new HandshakeQueue(maxThreads: 1, waitingMax: 2, _time);
        Task[] turns;
        using (await OccupiedThread.TakeAsync(queue))
        {
            turns = [.. "abc".Select(name => RecordAsync(queue.AdmitAsync(), name.ToString()))];
        }

        await Task.WhenAll(turns).WaitAsync(Until.Deadline);
        Assert.Equal(["a rejected", "b", "c"], _order);
    }

    [Fact]
    public async Task No_more_handshakes_compute_than_there_are_threads()
    {
        var queue = new HandshakeQueue(maxThreads: 2, waitingMax: 10, _time);
        using OccupiedThread first = await OccupiedThread.TakeAsync(queue);
        Task third;
        using (await OccupiedThread.TakeAsync(queue))
        {
            third = RecordAsync(queue.AdmitAsync(), "third");
            Assert.Equal(1, queue.Count);
        }

        await third.WaitAsync(Until.Deadline);
        Assert.Equal(["third"], _order);
    }

    private async Task RecordAsync(HandshakeQueue.Turn turn, string name) => _order.Enqueue(await turn ? name : $"{name} rejected");
}
