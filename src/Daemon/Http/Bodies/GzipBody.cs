using System.IO.Compression;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Http;

/// <summary>Compresses response bodies. Thread safe.</summary>
internal static class GzipBody
{
    /// <summary>The size limit for shared compression. Fits the largest KV value as JSON; a larger body is not worth copying.</summary>
    public const int SharedMax = 1024 * 1024;

    /// <summary>A large body yields to other queued work after each slice of this size.</summary>
    private const int SliceBytes = 256 * 1024;

    private static readonly WeakReference<Compressed?> s_last = new(null);

    /// <summary>Compresses on the calling thread.</summary>
    public static byte[] Compress(ReadOnlySpan<byte> body)
    {
        var buffer = new PooledBuffer();
        try
        {
            using (GZipStream gzip = Open(buffer)) gzip.Write(body);
            return buffer.WrittenSpan.ToArray();
        }
        finally
        {
            buffer.Clear();
        }
    }

    /// <summary>Compresses a small body synchronously, and a large one on <see cref="HeavyWorkQueue.Payloads"/>.</summary>
    public static async ValueTask CompressAsync(ReadOnlyMemory<byte> body, PooledBuffer output)
    {
        bool isExpensive = PayloadWork.IsExpensiveToCompress(body.Length);
        // Queue before creating the compressor, which takes hundreds of kilobytes.
        if (isExpensive) await HeavyWorkQueue.Payloads.EnterAsync();
        using GZipStream gzip = Open(output);
        for (; isExpensive && body.Length > SliceBytes; body = body[SliceBytes..])
        {
            gzip.Write(body.Span[..SliceBytes]);
            await HeavyWorkQueue.Payloads.YieldAsync();
        }

        gzip.Write(body.Span);
    }

    /// <inheritdoc cref="CompressAsync(ReadOnlyMemory{byte}, PooledBuffer)"/>
    public static async ValueTask<byte[]> CompressAsync(ReadOnlyMemory<byte> body)
    {
        var buffer = new PooledBuffer();
        try
        {
            await CompressAsync(body, buffer);
            return buffer.WrittenSpan.ToArray();
        }
        finally
        {
            buffer.Clear();
        }
    }

    /// <summary>Decompresses a precompressed body for a client that does not accept gzip.</summary>
    public static ReadOnlyMemory<byte> Unpack(ReadOnlyMemory<byte> gzip)
    {
        using var input = new GZipStream(new ReadOnlyMemoryStream(gzip), CompressionMode.Decompress);
        using var body = new MemoryStream();
        input.CopyTo(body);
        return body.GetBuffer().AsMemory(0, (int)body.Length);
    }

    /// <summary>Compresses a body, reusing the previous result if the body is identical.</summary>
    public static Task<byte[]> CompressSharedAsync(ReadOnlySpan<byte> body)
    {
        byte[] shared = SharedBodies.Get(body);
        if (s_last.TryGetTarget(out Compressed? last) && last.Body == shared && !last.Gzip.WaitAsync().IsFaulted)
            return last.Gzip.WaitAsync();
        var next = new Compressed(shared, new SharedBytes());
        s_last.SetTarget(next);
        _ = FillAsync(next);
        return next.Gzip.WaitAsync();
    }

    private static async Task FillAsync(Compressed shared)
    {
        try
        {
            shared.Gzip.Complete(await CompressAsync(shared.Body));
        }
        catch (Exception ex)
        {
            shared.Gzip.Fail(ex);
        }
    }

    private static GZipStream Open(PooledBuffer output)
    {
        CurrentPlatform.Processes.PrepareNativeHeap();
        return new GZipStream(new BufferStream(output), CompressionLevel.Fastest);
    }

    private sealed record Compressed(byte[] Body, SharedBytes Gzip);
}
