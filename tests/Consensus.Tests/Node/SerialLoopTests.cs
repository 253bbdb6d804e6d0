using Consul.Fast.Consensus.Node;
using Consul.Fast.Net;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Consensus.Tests.Node;

public sealed class SerialLoopTests
{
    [Fact]
    public async Task A_blocking_item_runs_on_its_queue_and_in_order()
    {
        var loop = new RecordingLoop();
        using (WorkBatch.Begin())
        {
            loop.PostInline(new Item(1));
            loop.PostInline(new Item(2, new WorkQueue("blocking")));
            loop.PostInline(new Item(3));
        }

        loop.Post(new Item(4));
        await loop.Done.Task.WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal([(1, false), (2, true), (3, false), (4, false)], loop.Processed);
    }

    private sealed class Item(int number, WorkQueue? queue = null) : LoopItem
    {
        public int Number => number;

        internal override WorkQueue? BlockingQueue => queue;
    }

    private sealed class RecordingLoop : SerialLoop
    {
        public List<(int Number, bool IsOnQueue)> Processed { get; } = [];

        public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override void Process(LoopItem item) => Processed.Add((((Item)item).Number, Thread.CurrentThread.Name == "blocking"));

        protected override void EndRound()
        {
            if (Processed.Count == 4) Done.TrySetResult();
        }

        protected override void OnException(Exception exception) => Done.TrySetException(exception);
    }
}
