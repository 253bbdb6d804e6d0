using System.IO.Compression;

namespace Consul.Fast.Daemon.Http;

/// <summary>Compresses the bodies of answers. Thread safe.</summary>
internal static class GzipBody
{
    /// <summary>Room for the largest value of a key in JSON; a larger body is not worth its copy.</summary>
    public const int SharedMax = 1024 * 1024;

    private static readonly WeakReference<Compressed?> s_last = new(null);

    public static void Write(ReadOnlySpan<byte> body, PooledBuffer output)
    {
        using var stream = new BufferStream(output);
        using var gzip = new GZipStream(stream, CompressionLevel.Fastest);
        gzip.Write(body);
    }

    public static byte[] Of(ReadOnlySpan<byte> body)
    {
        var buffer = new PooledBuffer();
        try
        {
            Write(body, buffer);
            return buffer.WrittenSpan.ToArray();
        }
        finally
        {
            buffer.Clear();
        }
    }

    /// <summary>For a client that does not take what is compressed already.</summary>
    public static ReadOnlyMemory<byte> Unpack(ReadOnlyMemory<byte> gzip)
    {
        using var input = new GZipStream(new MemoryStream(gzip.ToArray()), CompressionMode.Decompress);
        using var body = new MemoryStream();
        input.CopyTo(body);
        return body.GetBuffer().AsMemory(0, (int)body.Length);
    }

    /// <summary>For blocking queries: those that one change wakes come in a row with the same body, which is compressed once.</summary>
    public static byte[] Shared(ReadOnlySpan<byte> body)
    {
        if (!s_last.TryGetTarget(out Compressed? last) || !body.SequenceEqual(last.Body))
            s_last.SetTarget(last = new Compressed(body.ToArray(), Of(body)));
        return last.Gzip;
    }

    private sealed record Compressed(byte[] Body, byte[] Gzip);
}
