using System.Threading.Channels;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Net.Http2;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>Wakes the task that serves a gRPC stream, on the thread pool. Wake-ups that the task has not seen yet are merged.</summary>
internal sealed class StreamSignal
{
    private readonly Channel<bool> _raised =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite, SingleReader = true });

    /// <summary>Reads the first message of a stream, and leaves the bytes after it in the buffer.</summary>
    /// <returns>Null if the stream ends or is canceled first, or if the message is compressed or too large.</returns>
    public static async ValueTask<byte[]?> ReadMessageAsync(Http2Stream stream, GrpcMessageBuffer buffer, CancellationToken cancellation)
    {
        byte[]? first = null;
        await ReadAsync(stream, Consume, cancellation);
        return first;

        bool Consume(ReadOnlyMemory<byte> chunk)
        {
            buffer.Append(chunk);
            if (buffer.TryTake(out ReadOnlySpan<byte> message, out GrpcStatus? invalid)) first = message.ToArray();
            return first is null && invalid is null;
        }
    }

    /// <summary>Reads a stream until it ends, the token is canceled, or <paramref name="consume"/> returns false.</summary>
    public static async ValueTask ReadAsync(Http2Stream stream, Func<ReadOnlyMemory<byte>, bool> consume, CancellationToken cancellation)
    {
        var signal = new StreamSignal();
        stream.Received = signal.Raise;
        CancellationToken aborted = stream.Aborted;
        using CancellationTokenRegistration onAbort = aborted.Register(signal.Raise), onCancel = cancellation.Register(signal.Raise);
        while (true)
        {
            bool isOver = aborted.IsCancellationRequested || cancellation.IsCancellationRequested;
            if (!consume(stream.TakeBody(out bool isLast)) || isOver || isLast) return;
            await signal.WaitAsync();
        }
    }

    /// <summary>Neither blocks nor throws.</summary>
    public void Raise() => _raised.Writer.TryWrite(true);

    public void RaiseAfter(Task task) => task.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(Raise);

    public ValueTask<bool> WaitAsync() => _raised.Reader.ReadAsync();
}
