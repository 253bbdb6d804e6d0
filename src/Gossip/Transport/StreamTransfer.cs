using System.IO.Pipelines;
using Consul.Fast.Gossip.Wire.Streams;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Gossip.Transport;

/// <summary>Transfers one message over a connection. The caller sets the timeout and handles connection errors.</summary>
internal static class StreamTransfer
{
    /// <summary>A larger message, such as the state of a large pool, is not decompressed on a thread that other sockets share.</summary>
    private const int InlineBytesMax = 64 * 1024;

    /// <summary>Reads until the message is complete or the read fails.</summary>
    public static async Task<StreamStatus> ReadAsync(TcpConnection connection, StreamMessageReader reader, CancellationToken cancellation)
    {
        for (long received = 0; ;)
        {
            ReadResult read = await connection.Input.ReadAsync(cancellation);
            received += read.Buffer.Length;
            if (received > InlineBytesMax && !Thread.CurrentThread.IsThreadPoolThread)
                await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            StreamStatus status = reader.Append(read.Buffer);
            connection.Input.AdvanceTo(read.Buffer.End);
            if (status != StreamStatus.NeedMore) return status;
            if (read.IsCompleted) return reader.End();
        }
    }
}
