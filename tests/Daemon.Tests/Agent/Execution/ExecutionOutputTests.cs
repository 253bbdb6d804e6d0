using System.IO.Pipelines;
using Consul.Fast.Daemon.Agent.Execution;

namespace Consul.Fast.Daemon.Tests.Agent.Execution;

public sealed class ExecutionOutputTests
{
    private readonly Pipe _pipe = new();
    private readonly List<int> _pieces = [];

    [Fact]
    public async Task Output_is_sent_in_full_chunks_and_a_remainder()
    {
        Task<bool> sending = Send(TimeSpan.FromHours(1));
        await _pipe.Writer.WriteAsync(new byte[10_000]);
        await _pipe.Writer.CompleteAsync();
        Assert.True(await sending);
        Assert.Equal([4096, 4096, 1808], _pieces);
    }

    [Fact]
    public async Task Small_output_is_flushed_promptly()
    {
        Task<bool> sending = Send(TimeSpan.FromHours(1));
        await _pipe.Writer.WriteAsync(new byte[3]);
        await Until.True(() => _pieces.Count == 1, "the first piece");
        await _pipe.Writer.WriteAsync(new byte[5000]);
        await _pipe.Writer.CompleteAsync();
        Assert.True(await sending);
        Assert.Equal(5003, _pieces.Sum());
        Assert.Equal(3, _pieces[0]);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    [InlineData(20)]
    public async Task Idle_command_sends_rate_limited_heartbeats(int milliseconds)
    {
        long start = Environment.TickCount64;
        Task<bool> sending = Send(TimeSpan.FromMilliseconds(milliseconds));
        await Until.True(() => _pieces.Count >= 5, "signs of life");
        await _pipe.Writer.CompleteAsync();
        Assert.True(await sending);
        Assert.All(_pieces, static length => Assert.Equal(0, length));
        Assert.True(_pieces.Count <= ((Environment.TickCount64 - start) / 10) + 1);
    }

    private Task<bool> Send(TimeSpan wait) => new ExecutionOutput(wait, piece =>
    {
        _pieces.Add(piece.Length);
        return Task.FromResult(true);
    }).SendAsync(_pipe.Reader.AsStream(), CancellationToken.None);
}
