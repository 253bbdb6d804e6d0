using System.Buffers.Binary;

namespace Consul.Fast.Net.Tests.Captures;

/// <summary>The sender of a message in a capture.</summary>
public enum Side
{
    Caller,
    Server,
}

/// <summary>Bytes sent in one direction. In a multiplexed capture, this is one yamux frame.</summary>
/// <param name="IsCut">Whether the capture truncates the payload.</param>
public sealed record CapturedBytes(Side From, byte[] Bytes, bool IsCut);

/// <summary>One reassembled msgpack value, for example a <c>request-header</c>.</summary>
/// <param name="IsCut">Whether the capture truncates the value.</param>
public sealed record CapturedMessage(Side From, string Part, byte[] Bytes, bool IsCut);

/// <summary>
/// A traffic capture. <c>C hex</c> and <c>S hex</c> lines hold the wire bytes, <c>M C part hex</c> lines hold the msgpack values in those
/// bytes, and <c>#</c> starts a comment.
/// </summary>
public sealed class Capture
{
    private const int FrameHeaderSize = 12;

    /// <summary>The suffix of a truncated line.</summary>
    private const string CutMark = "..";

    private Capture(string name, IReadOnlyList<CapturedBytes> wire, IReadOnlyList<CapturedMessage> messages, bool isMultiplexed)
    {
        Name = name;
        Wire = wire;
        Messages = messages;
        IsMultiplexed = isMultiplexed;
    }

    public string Name { get; }

    /// <summary>All wire bytes. The order is exact only within one direction.</summary>
    public IReadOnlyList<CapturedBytes> Wire { get; }

    public IReadOnlyList<CapturedMessage> Messages { get; }

    /// <summary>Whether the first byte is 04, followed by yamux frames.</summary>
    public bool IsMultiplexed { get; }

    /// <summary>The stream IDs, in order of first appearance.</summary>
    public IEnumerable<uint> Streams => Frames().Select(static frame => frame.Stream).Where(static id => id != 0).Distinct();

    /// <summary>Loads a capture from the <c>Vectors</c> folder.</summary>
    public static Capture Load(string name)
    {
        var wire = new List<CapturedBytes>();
        var messages = new List<CapturedMessage>();
        foreach (string line in File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Vectors", name)))
        {
            string[] words = line.Split(' ');
            bool isCut = line.EndsWith(CutMark, StringComparison.Ordinal);
            byte[] Bytes() => Convert.FromHexString(isCut ? words[^1][..^CutMark.Length] : words[^1]);
            if (words[0] is "C" or "S") wire.Add(new CapturedBytes(GetSide(words[0]), Bytes(), isCut));
            else if (words[0] == "M") messages.Add(new CapturedMessage(GetSide(words[1]), words[2], Bytes(), isCut));
        }

        return new Capture(name, wire, messages, wire[0].Bytes is [4]);
    }

    /// <summary>Returns the names of the files in <c>Vectors</c> that match a pattern.</summary>
    public static IEnumerable<string> Names(string pattern) =>
        Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "Vectors"), pattern)
            .Select(static path => Path.GetFileName(path))
            .Order(StringComparer.Ordinal);

    /// <summary>
    /// Returns the bytes one side sent on a stream. Without multiplexing, ignores the stream ID and returns everything after the mode byte.
    /// </summary>
    public byte[] Payload(Side from, uint stream = 1)
    {
        if (IsMultiplexed)
            return [.. Frames().Where(frame => frame.From == from && frame.Stream == stream).SelectMany(static frame => frame.Data)];
        byte[] all = [.. Wire.Where(bytes => bytes.From == from).SelectMany(static bytes => bytes.Bytes)];
        return from == Side.Caller ? all[1..] : all;
    }

    private static Side GetSide(string letter) => letter == "C" ? Side.Caller : Side.Server;

    private IEnumerable<(Side From, uint Stream, byte[] Data)> Frames() =>
        from bytes in Wire
        where IsMultiplexed && bytes.Bytes.Length >= FrameHeaderSize
        let isData = bytes.Bytes[1] == 0
        select (bytes.From, BinaryPrimitives.ReadUInt32BigEndian(bytes.Bytes.AsSpan(4)), isData ? bytes.Bytes[FrameHeaderSize..] : []);
}
