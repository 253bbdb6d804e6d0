using System.Buffers.Binary;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Storage.Records;

/// <summary>
/// Encodes times as byte strings: version, seconds, nanoseconds and the zone offset in minutes, where -1 is UTC. Version 2 appends the
/// seconds of an offset that is not a whole number of minutes.
/// </summary>
public static class GoTimeCodec
{
    private const int Length = 15;
    private const short Utc = -1;

    public static void Write(MsgPackWriter writer, GoTime time)
    {
        int zoneSeconds = (time.ZoneSeconds ?? 0) % 60;
        Span<byte> raw = stackalloc byte[Length + 1];
        raw[0] = (byte)(zoneSeconds == 0 ? 1 : 2);
        BinaryPrimitives.WriteInt64BigEndian(raw[1..], time.Seconds);
        BinaryPrimitives.WriteInt32BigEndian(raw[9..], time.Nanoseconds);
        BinaryPrimitives.WriteInt16BigEndian(raw[13..], (short)(time.ZoneSeconds / 60 ?? Utc));
        raw[Length] = (byte)zoneSeconds;
        writer.WriteBytes(zoneSeconds == 0 ? raw[..Length] : raw);
    }

    /// <summary>Reads a time; nil decodes as the zero time.</summary>
    public static GoTime Read(ref MsgPackReader reader)
    {
        ReadOnlySpan<byte> raw = reader.ReadBytesInPlace(out bool isNil);
        if (isNil) return default;
        if (raw is not ([1, ..] and { Length: Length }) and not ([2, ..] and { Length: Length + 1 })) return Fail(ref reader);
        long seconds = BinaryPrimitives.ReadInt64BigEndian(raw[1..]);
        int nanoseconds = BinaryPrimitives.ReadInt32BigEndian(raw[9..]);
        if (seconds < 0 || seconds > GoTime.MaxSeconds || nanoseconds is < 0 or > 999_999_999) return Fail(ref reader);
        short minutes = BinaryPrimitives.ReadInt16BigEndian(raw[13..]);
        return new GoTime(seconds, nanoseconds, minutes == Utc ? null : (minutes * 60) + (raw.Length > Length ? (sbyte)raw[Length] : 0));
    }

    private static GoTime Fail(ref MsgPackReader reader)
    {
        reader.Fail();
        return default;
    }
}
