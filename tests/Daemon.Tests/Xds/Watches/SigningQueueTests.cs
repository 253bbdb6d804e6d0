using Consul.Fast.Daemon.Agent.Certificates;

namespace Consul.Fast.Daemon.Tests.Xds.Watches;

public sealed class SigningQueueTests
{
    [Fact]
    public void Expedited_request_gets_the_next_turn()
    {
        var queue = new SigningQueue(concurrency: 1);
        Task[] turns = [queue.EnterAsync("a"), queue.EnterAsync("b"), queue.EnterAsync("c"), queue.EnterAsync("d")];
        queue.Expedite("c");
        foreach (string expected in (string[])["1000", "1010", "1110", "1111"])
        {
            Assert.Equal(expected, string.Concat(turns.Select(static turn => turn.IsCompleted ? '1' : '0')));
            queue.Leave();
        }

        Assert.True(queue.EnterAsync("e").IsCompleted);
    }
}
