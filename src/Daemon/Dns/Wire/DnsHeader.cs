using System.Buffers.Binary;

namespace Consul.Fast.Daemon.Dns.Wire;

/// <summary>The 12-byte DNS message header: ID, flags and the four section counts.</summary>
internal static class DnsHeader
{
    public const int Bytes = 12;

    /// <summary>The QR flag: the message is a response.</summary>
    public const int Response = 0x8000;
    public const int Authoritative = 0x0400;
    public const int Truncated = 0x0200;
    public const int RecursionDesired = 0x0100;
    public const int RecursionAvailable = 0x0080;
    public const int CheckingDisabled = 0x0010;

    public const int OpcodeMask = 0x7800;
    public const int OpcodeQuery = 0;
    public const int OpcodeNotify = 4;

    private const int OpcodeShift = 11;
    private const int FlagsAt = 2;
    private const int CountsAt = 4;
    private const int CodeMask = 0xf;

    public static ushort Id(ReadOnlySpan<byte> message) => BinaryPrimitives.ReadUInt16BigEndian(message);

    public static int Flags(ReadOnlySpan<byte> message) => BinaryPrimitives.ReadUInt16BigEndian(message[FlagsAt..]);

    public static int Opcode(int flags) => (flags & OpcodeMask) >> OpcodeShift;

    public static ResponseCode Code(int flags) => (ResponseCode)(flags & CodeMask);

    /// <param name="section">0 questions, 1 answers, 2 authority, 3 additional.</param>
    public static int Count(ReadOnlySpan<byte> message, int section) =>
        BinaryPrimitives.ReadUInt16BigEndian(message[(CountsAt + (section * sizeof(ushort)))..]);

    public static void Write(Span<byte> message, ushort id, int flags, int questions, int answers, int authority, int additional)
    {
        BinaryPrimitives.WriteUInt16BigEndian(message, id);
        BinaryPrimitives.WriteUInt16BigEndian(message[FlagsAt..], (ushort)flags);
        BinaryPrimitives.WriteUInt16BigEndian(message[4..], (ushort)questions);
        BinaryPrimitives.WriteUInt16BigEndian(message[6..], (ushort)answers);
        BinaryPrimitives.WriteUInt16BigEndian(message[8..], (ushort)authority);
        BinaryPrimitives.WriteUInt16BigEndian(message[10..], (ushort)additional);
    }
}
