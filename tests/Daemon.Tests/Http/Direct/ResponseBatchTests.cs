using System.Buffers;
using Consul.Fast.Daemon.Http.Direct;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Tests.Http.Direct;

public sealed class ResponseBatchTests : IDisposable
{
    private readonly List<SocketPair> _pairs = [];

    public void Dispose() => _pairs.ForEach(pair => pair.Dispose());

    [Theory]
    [InlineData(1, 0)]
    [InlineData(32, 0)]
    [InlineData(33, 32)]
    [InlineData(70, 64)]
    public async Task Responses_are_flushed_when_the_batch_ends_or_is_full(int count, int early)
    {
        ResponseWriter[] outputs = [.. Enumerable.Range(0, count).Select(i => Written([(byte)i]))];
        await Task.Run(() =>
        {
            Task[] sends;
            using (WorkBatch.Begin())
            {
                sends = [.. outputs.Select(async output => await ResponseBatch.SendAsync(output))];
                Assert.Equal(outputs.Select((_, i) => i < early), outputs.Select(output => output.UnflushedBytes == 0));
                Assert.Equal(early, sends.Count(send => send.IsCompleted));
            }

            Assert.All(sends, send => Assert.True(send.IsCompletedSuccessfully));
        });

        byte[] received = new byte[count];
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        for (int i = 0; i < count; i++) await _pairs[i].Client.ReadExactlyAsync(received.AsMemory(i, 1), deadline.Token);
        Assert.Equal(Enumerable.Range(0, count), received.Select(static number => (int)number));
    }

    [Fact]
    public void Send_is_not_deferred_outside_a_batch() => Assert.True(ResponseBatch.SendAsync(Written([1])).IsCompleted);

    [Theory]
    [InlineData(0)]
    [InlineData(20_000)]
    public void Empty_and_large_responses_are_not_deferred(int bytes)
    {
        using WorkBatch batch = WorkBatch.Begin();
        Assert.True(ResponseBatch.SendAsync(Written(new byte[bytes])).IsCompleted);
    }

    [Fact]
    public Task A_closed_connection_blocks_no_other_and_a_follow_up_send_is_not_deferred() => Task.Run(() =>
    {
        (ResponseWriter closed, ResponseWriter open) = (Written([1]), Written([2]));
        _pairs[0].Dispose();
        bool? isNextAtOnce = null;
        using (WorkBatch.Begin())
        {
            ResponseBatch.SendAsync(closed).OnCompleted(() => isNextAtOnce = ResponseBatch.SendAsync(Written([3])).IsCompleted);
            ResponseBatch.SendAsync(open).OnCompleted(static () => { });
        }

        Assert.Equal((true, 0L, true), (closed.IsAborted, open.UnflushedBytes, isNextAtOnce));
    });

    private ResponseWriter Written(byte[] response)
    {
        _pairs.Add(SocketPair.Open());
        var output = new ResponseWriter(_pairs[^1].Server);
        output.Write(response);
        return output;
    }
}
