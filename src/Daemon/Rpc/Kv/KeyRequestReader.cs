using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// Decodes KV read requests, the most frequent RPC, into reused objects. The object is reset, but recurring strings are reused and the key
/// points into the body, so repeated RPCs from one caller do not allocate.
/// </summary>
internal static class KeyRequestReader
{
    /// <summary>Decodes a complete request body. The decoded key points into the body.</summary>
    /// <returns>False for a malformed body.</returns>
    public static bool TryReadInto(ReadOnlyMemory<byte> body, KeyRequest target)
    {
        target.Reset();
        var reader = new MsgPackReader(body.Span);
        int count = reader.ReadMapHeader();
        for (int i = 0; i < count && !reader.Failed; i++)
        {
            ReadOnlySpan<byte> key = reader.ReadKey();
            if (key.SequenceEqual("Key"u8)) target.Key = ReadInPlace(ref reader, body);
            else if (key.SequenceEqual("Datacenter"u8)) target.Datacenter = reader.ReadRecurringString();
            else if (key.SequenceEqual("Token"u8)) target.Token = reader.ReadRecurringString();
            else if (key.SequenceEqual("Filter"u8)) target.Filter = reader.ReadRecurringString();
            else if (!TryReadOption(ref reader, key, target)) reader.Skip();
        }

        return !reader.Failed;
    }

    /// <summary>Decodes the value of a query option.</summary>
    /// <returns>False if the key is not a query option, in which case nothing is consumed.</returns>
    private static bool TryReadOption(ref MsgPackReader reader, scoped ReadOnlySpan<byte> key, KeyRequest target)
    {
        if (key.SequenceEqual("AllowNotModifiedResponse"u8)) target.AllowNotModified = reader.ReadBool();
        else if (key.SequenceEqual("AllowStale"u8)) target.AllowStale = reader.ReadBool();
        else if (key.SequenceEqual("HeldVersion"u8)) target.HeldVersion = reader.ReadRecurringString();
        else if (key.SequenceEqual("MaxAge"u8)) target.MaxAge = GoDuration.ToTimeSpan(reader.ReadInt64());
        else if (key.SequenceEqual("MaxQueryTime"u8)) target.MaxQueryTime = GoDuration.ToTimeSpan(reader.ReadInt64());
        else if (key.SequenceEqual("MaxStaleDuration"u8)) target.MaxStale = GoDuration.ToTimeSpan(reader.ReadInt64());
        else if (key.SequenceEqual("MinQueryIndex"u8)) target.MinQueryIndex = reader.ReadUInt64();
        else if (key.SequenceEqual("MustRevalidate"u8)) target.MustRevalidate = reader.ReadBool();
        else if (key.SequenceEqual("RequireConsistent"u8)) target.RequireConsistent = reader.ReadBool();
        else if (key.SequenceEqual("StaleIfError"u8)) target.StaleIfError = GoDuration.ToTimeSpan(reader.ReadInt64());
        else if (key.SequenceEqual("UseCache"u8)) target.UseCache = reader.ReadBool();
        else return false;
        return true;
    }

    private static ReadOnlyMemory<byte> ReadInPlace(ref MsgPackReader reader, ReadOnlyMemory<byte> body)
    {
        ReadOnlySpan<byte> raw = reader.ReadKey();
        return raw.IsEmpty ? default : body.Slice(reader.Consumed - raw.Length, raw.Length);
    }
}
