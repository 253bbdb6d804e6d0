using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Server.Services;
using Consul.Fast.Storage.Snapshots;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Server;

public sealed class PackingStreamTests
{
    private const int Size = 8 << 20;

    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(30);

    private readonly byte[] _bytes = new byte[Size];

    public PackingStreamTests() => new Random(1).NextBytes(_bytes);

    [Fact]
    public async Task A_large_state_arrives_whole()
    {
        await using var state = new State(_bytes);
        await using PackingStream archive = Pack(state, Size);
        using ReadSnapshot read = await SnapshotArchive.ReadAsync(archive, Path.GetTempPath());
        using var arrived = new MemoryStream();
        await read.State.CopyToAsync(arrived);
        Assert.True(_bytes.AsSpan().SequenceEqual(arrived.ToArray()));
        Assert.Equal(Size, await state.ClosedAt.WaitAsync(s_deadline));
    }

    [Fact]
    public async Task Closing_the_reader_stops_archiving()
    {
        await using var state = new State(_bytes);
        await using (PackingStream archive = Pack(state, Size)) await archive.ReadExactlyAsync(new byte[100]);
        Assert.InRange(await state.ClosedAt.WaitAsync(s_deadline), 0, Size / 4);
    }

    [Fact]
    public async Task A_mid_stream_error_is_not_mistaken_for_eof()
    {
        await using var state = new State(_bytes);
        await using PackingStream archive = Pack(state, Size + 1);
        IOException ex = await Assert.ThrowsAsync<IOException>(() => archive.CopyToAsync(Stream.Null));
        Assert.Equal($"failed to write snapshot file: the state has fewer bytes than the {Size + 1} declared in its metadata", ex.Message);
    }

    private static PackingStream Pack(Stream state, long size) =>
        new(new SnapshotMeta("1-2-3", 2, 1, new ClusterConfiguration([]), 1, size), state, NullLogger.Instance);

    private sealed class State(byte[] bytes) : MemoryStream(bytes)
    {
        private readonly TaskCompletionSource<long> _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>The number of bytes that had been read when the stream was closed.</summary>
        public Task<long> ClosedAt => _closed.Task;

        protected override void Dispose(bool disposing)
        {
            if (CanRead) _closed.TrySetResult(Position);
            base.Dispose(disposing);
        }
    }
}
