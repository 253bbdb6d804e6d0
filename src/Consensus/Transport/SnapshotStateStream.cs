using System.Runtime.CompilerServices;
using Consul.Fast.Net;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Rpc;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Consensus.Transport;

/// <summary>
/// The raw bytes that follow a snapshot request. Yields exactly the announced number of bytes, read from the connection on demand. Supports
/// one reader at a time.
/// </summary>
internal sealed class SnapshotStateStream : SequentialStream
{
    /// <summary>The leader is considered gone if a read receives nothing for this long.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(30);

    private readonly TcpConnection _connection;
    private readonly RpcMessageReader _reader;
    private readonly TimerWheel _timers;
    private readonly Silence _silence;
    private readonly long _size;
    private long _left;

    public SnapshotStateStream(TcpConnection connection, RpcMessageReader reader, TimerWheel timers, long size)
    {
        _connection = connection;
        _reader = reader;
        _timers = timers;
        _silence = new Silence(connection);
        _size = size;
        _left = size;
    }

    public override bool CanRead => true;

    public override long Length => _size;

    public override long Position
    {
        get => _size - _left;
        set => throw new NotSupportedException();
    }

    /// <exception cref="IOException">The connection broke, or ended before the last byte.</exception>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_left == 0 || buffer.IsEmpty) return 0;
        ReadOnlyMemory<byte> piece = await NextAsync(buffer.Length, cancellationToken).ConfigureAwait(false);
        piece.CopyTo(buffer);
        _reader.Release();
        return piece.Length;
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => DedicatedWork.Wait(ReadAsync(buffer.AsMemory(offset, count)));

    /// <summary>Discards the remaining bytes.</summary>
    /// <exception cref="IOException">The connection broke, or ended before the last byte.</exception>
    public async Task SkipAsync()
    {
        while (_left > 0)
        {
            await NextAsync(_left, CancellationToken.None).ConfigureAwait(false);
            _reader.Release();
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<ReadOnlyMemory<byte>> NextAsync(long wanted, CancellationToken cancellation)
    {
        ReadOnlyMemory<byte> piece;
        RpcReadStatus status;
        while ((status = _reader.ReadRaw(Math.Min(wanted, _left), out piece)) == RpcReadStatus.NeedMore)
        {
            await WaitAsync(cancellation).ConfigureAwait(false);
        }

        if (status != RpcReadStatus.Message) throw new IOException("short read");
        _left -= piece.Length;
        return piece;
    }

    private async ValueTask WaitAsync(CancellationToken cancellation)
    {
        _timers.Schedule(_silence, SilenceMax);
        try
        {
            _reader.Accept(await _connection.Input.ReadAsync(cancellation).ConfigureAwait(false));
        }
        catch (Exception exception) when (CloseReason.IsLoss(exception) && !cancellation.IsCancellationRequested)
        {
            throw new IOException(_connection.CloseReason?.Text ?? CloseReason.FromException(exception).Text, exception);
        }
        finally
        {
            _timers.Cancel(_silence);
        }
    }

    private sealed class Silence(TcpConnection connection) : TimerEntry
    {
        protected override void OnTimer() => connection.Abort(new CloseReason(CloseKind.Timeout, "i/o timeout"));
    }
}
