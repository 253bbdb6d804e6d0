using System.Buffers;
using System.Text.Json;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Decides by size which work on a request may run on the calling thread. Each threshold corresponds to a few milliseconds; larger work
/// moves to <see cref="HeavyWorkQueue.Payloads"/>.
/// </summary>
internal static class PayloadWork
{
    /// <summary>A list with this many rows is assumed to produce large JSON, without trying to encode it inline.</summary>
    public const int LargeListRows = 4096;

    private const int InlineTargetLength = 8 * 1024;
    private const int InlineBodyBytes = 128 * 1024;
    private const int InlineBodyValues = 2048;
    private const int InlineJsonBytes = 1024 * 1024;
    private const int InlineGzipBytes = 64 * 1024;
    private const int PoolGzipBytes = 512 * 1024;

    public static bool IsLongTarget(string target) => target.Length > InlineTargetLength;

    /// <summary>Returns whether a JSON body is long or may contain many values. Decoding costs far more per value than per byte.</summary>
    public static bool IsExpensiveToDecode(ReadOnlySpan<byte> body) => body.Length > InlineBodyBytes
        || (body.Length > InlineBodyValues && body.Count((byte)',') + body.Count((byte)'{') + body.Count((byte)'[') > InlineBodyValues);

    public static bool IsExpensiveToCompress(int bytes) =>
        bytes > InlineGzipBytes && (bytes > PoolGzipBytes || !Thread.CurrentThread.IsThreadPoolThread);

    /// <summary>
    /// Writes JSON into an empty buffer unless it turns out large. The size is known only by writing: a few
    /// rows can hold megabytes, and indentation multiplies deeply nested values.
    /// </summary>
    /// <returns>False with the buffer cleared; the caller continues with <see cref="WriteLargeJson"/>.</returns>
    public static bool TryWriteJson<T>(PooledBuffer output, bool pretty, T value, Action<Utf8JsonWriter, T> write)
    {
        output.Limit = InlineJsonBytes;
        try
        {
            JsonBody.Write(output, pretty, value, write);
            return true;
        }
        catch (BufferLimitException)
        {
            output.Clear();
            return false;
        }
        finally
        {
            output.Limit = int.MaxValue;
        }
    }

    /// <summary>Writes JSON into an empty buffer, which the share counts. Call it on <see cref="HeavyWorkQueue.Payloads"/>.</summary>
    /// <returns>Null if the body fits. Otherwise the measured body, with the buffer and the share cleared.</returns>
    public static SplitReply? WriteLargeJson(PooledBuffer output, SendShare share, Action<IBufferWriter<byte>> write)
    {
        output.MayGrow = bytes => bytes <= InlineJsonBytes || share.TryResize(bytes);
        try
        {
            write(output);
            return null;
        }
        catch (BufferLimitException)
        {
            output.Clear();
            share.ReleaseAll();
        }
        finally
        {
            output.MayGrow = null;
        }

        return SplitReply.Measure(write);
    }
}
