using System.Buffers.Text;
using System.Text;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>
/// A minimal HTTP connection that sends pre-encoded requests and discards response bodies, to keep the client's overhead low on the machine
/// under test.
/// </summary>
internal sealed class BenchConnection(Stream stream) : IDisposable
{
    private const int ErrorBodyMax = 1024;

    private byte[] _buffer = new byte[16 * 1024];
    private int _start;
    private int _end;

    /// <summary>Whether the last response's body starts like the JSON values <c>false</c> or <c>[]</c>.</summary>
    public bool IsBodyNegative { get; private set; }

    /// <summary>The start of the last response's body, up to the end of its first chunk. Empty for status 200.</summary>
    public string ErrorBody { get; private set; } = "";

    public ValueTask SendAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation) => stream.WriteAsync(request, cancellation);

    /// <summary>Reads one complete response.</summary>
    /// <exception cref="IOException">The server closed the connection or sent invalid HTTP.</exception>
    public async ValueTask<BenchResponse> ReceiveAsync(CancellationToken cancellation)
    {
        int headEnd;
        while ((headEnd = _buffer.AsSpan(_start, _end - _start).IndexOf("\r\n\r\n"u8)) < 0) await FillAsync(cancellation);
        BenchResponse response = ReadHead(_buffer.AsSpan(_start, headEnd + 2), out long? length);
        _start += headEnd + 4;
        long piece = length ?? await ReadPieceSizeAsync(cancellation);
        int start = (int)Math.Min(response.IsGood ? 2 : ErrorBodyMax, piece);
        while (_end - _start < start) await FillAsync(cancellation);
        IsBodyNegative = _buffer.AsSpan(_start, start) is [(byte)'f', (byte)'a', ..] or [(byte)'[', (byte)']', ..];
        ErrorBody = response.IsGood ? "" : Encoding.UTF8.GetString(_buffer, _start, start);
        for (; length is null && piece > 0; piece = await ReadPieceSizeAsync(cancellation)) await SkipAsync(piece + 2, cancellation);
        // The last chunk is followed by an empty line.
        await SkipAsync(length ?? 2, cancellation);
        return response;
    }

    /// <summary>After a canceled <see cref="ReceiveAsync"/>, waits until more of the response arrives.</summary>
    /// <exception cref="IOException">The server closed the connection.</exception>
    public ValueTask WaitForDataAsync(CancellationToken cancellation) => FillAsync(cancellation);

    public void Dispose() => stream.Dispose();

    /// <param name="length">The body length, or null for a chunked body.</param>
    private static BenchResponse ReadHead(ReadOnlySpan<byte> head, out long? length)
    {
        if (!head.StartsWith("HTTP/1.1 "u8)) throw new IOException("the server does not speak HTTP/1.1");
        int status = (int)Number(head[9..]);
        ulong index = 0;
        bool closes = false;
        length = 0;
        while (true)
        {
            head = head[(head.IndexOf("\r\n"u8) + 2)..];
            if (head.IsEmpty) return new BenchResponse(status, index, closes);
            if (Is(head, "content-length: "u8)) length = (long)Number(head["content-length: ".Length..]);
            else if (Is(head, "x-consul-index: "u8)) index = Number(head["x-consul-index: ".Length..]);
            else if (Is(head, "transfer-encoding: "u8)) length = null;
            else if (Is(head, "connection: close"u8)) closes = true;
        }
    }

    private static ulong Number(ReadOnlySpan<byte> text) =>
        Utf8Parser.TryParse(text, out ulong number, out _) ? number : throw new IOException("the server sent an invalid number");

    private static bool Is(ReadOnlySpan<byte> line, ReadOnlySpan<byte> name) =>
        line.Length > name.Length && Ascii.EqualsIgnoreCase(line[..name.Length], name);

    private async ValueTask<long> ReadPieceSizeAsync(CancellationToken cancellation)
    {
        int end;
        while ((end = _buffer.AsSpan(_start, _end - _start).IndexOf("\r\n"u8)) < 0) await FillAsync(cancellation);
        if (!Utf8Parser.TryParse(_buffer.AsSpan(_start, end), out long length, out _, 'x') || length < 0)
            throw new IOException("the server sent a chunked body without chunk sizes");
        _start += end + 2;
        return length;
    }

    private async ValueTask SkipAsync(long length, CancellationToken cancellation)
    {
        while (length > _end - _start)
        {
            length -= _end - _start;
            _start = _end;
            await FillAsync(cancellation);
        }

        _start += (int)length;
    }

    private async ValueTask FillAsync(CancellationToken cancellation)
    {
        if (_start > 0)
        {
            _buffer.AsSpan(_start, _end - _start).CopyTo(_buffer);
            _end -= _start;
            _start = 0;
        }

        if (_end == _buffer.Length) Array.Resize(ref _buffer, _buffer.Length * 2);
        int read = await stream.ReadAsync(_buffer.AsMemory(_end), cancellation);
        if (read == 0) throw new IOException("the server closed the connection");
        _end += read;
    }
}

/// <param name="Index">The response's <c>X-Consul-Index</c> header, or 0 if it is absent.</param>
/// <param name="Closes">Whether the server closes the connection after this response.</param>
internal readonly record struct BenchResponse(int Status, ulong Index, bool Closes)
{
    public bool IsGood => Status == 200;
}
