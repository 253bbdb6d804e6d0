using System.Buffers;
using System.Text;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Go reads an HTTP/1.0 PUT or POST without a length as having no body, but Kestrel rejects it. By default, nginx forwards requests in
/// this form, including TTL heartbeats and lock acquisitions.
/// </summary>
internal static class Http10Request
{
    /// <summary>A longer request head is not inspected, which bounds the work for a head that arrives in small pieces.</summary>
    public const int HeadMax = 64 * 1024;

    /// <summary>The header that is inserted into a request without a length.</summary>
    private static ReadOnlySpan<byte> NoBody => "Content-Length: 0\r\n"u8;

    /// <summary>Inspects the request at the start of the input. Returns false if more input is needed.</summary>
    /// <param name="head">The request head with <c>Content-Length: 0</c> added, or null if the request needs no change.</param>
    /// <param name="end">The end of the input that <paramref name="head"/> replaces.</param>
    public static bool TryAddLength(ReadOnlySequence<byte> input, out byte[]? head, out SequencePosition end)
    {
        (head, end) = (null, default);
        bool isTooLong = input.Length >= HeadMax;
        var reader = new SequenceReader<byte>(isTooLong ? input.Slice(0, HeadMax) : input);
        // Some clients send an empty line after a request body.
        reader.AdvancePastAny((byte)'\r', (byte)'\n');
        if (reader.TryPeek(out byte first) && first != 'P') return true;
        if (!TryReadLine(ref reader, out ReadOnlySpan<byte> line)) return isTooLong;
        if (!line.EndsWith(" HTTP/1.0"u8) || !(line.StartsWith("PUT "u8) || line.StartsWith("POST "u8))) return true;
        SequencePosition headers = reader.Position;
        do
        {
            if (!TryReadLine(ref reader, out line)) return isTooLong;
            if (IsHeader(line, "Content-Length:"u8) || IsHeader(line, "Transfer-Encoding:"u8)) return true;
        }
        while (!line.IsEmpty);

        end = reader.Position;
        head = [.. input.Slice(0, headers).ToArray(), .. NoBody, .. input.Slice(headers, end).ToArray()];
        return true;
    }

    /// <summary>Like Go and Kestrel, accepts a line that ends in LF without CR.</summary>
    private static bool TryReadLine(ref SequenceReader<byte> reader, out ReadOnlySpan<byte> line)
    {
        if (!reader.TryReadTo(out line, (byte)'\n')) return false;
        if (line.EndsWith((byte)'\r')) line = line[..^1];
        return true;
    }

    private static bool IsHeader(ReadOnlySpan<byte> line, ReadOnlySpan<byte> prefix) =>
        line.Length >= prefix.Length && Ascii.EqualsIgnoreCase(line[..prefix.Length], prefix);
}
