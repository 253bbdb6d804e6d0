using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// Reads requests for keys, the most frequent of all, into objects that have served before: the object is reset, but a text that
/// comes again keeps its string, and the key stays in the body, so that the calls of one caller allocate nothing.
/// </summary>
internal static class KeyRequestReader
{
    /// <summary>Reads a whole body. The key lies in it.</summary>
    /// <returns>False for a malformed body.</returns>
    public static bool TryReadInto(ReadOnlyMemory<byte> body, KeyRequest target)
    {
        (string datacenter, string token, string filter) = (target.Datacenter, target.Token, target.Filter);
        target.Reset();
        var reader = new MsgPackReader(body.Span);
        int count = reader.ReadMapHeader();
        for (int i = 0; i < count && !reader.Failed; i++)
        {
            ReadOnlySpan<byte> key = reader.ReadKey();
            if (key.SequenceEqual("Key"u8)) target.Key = ReadInPlace(ref reader, body);
            else if (key.SequenceEqual("Datacenter"u8)) target.Datacenter = ReadText(ref reader, datacenter);
            else if (key.SequenceEqual("Token"u8)) target.Token = ReadText(ref reader, token);
            else if (key.SequenceEqual("Filter"u8)) target.Filter = ReadText(ref reader, filter);
            else if (!TryReadOption(ref reader, key, target)) reader.Skip();
        }

        return !reader.Failed;
    }

    /// <summary>Reads the value of an option.</summary>
    /// <returns>False for another key; nothing is read then.</returns>
    private static bool TryReadOption(ref MsgPackReader reader, scoped ReadOnlySpan<byte> key, KeyRequest target)
    {
        if (key.SequenceEqual("AllowNotModifiedResponse"u8)) target.AllowNotModified = reader.ReadBool();
        else if (key.SequenceEqual("AllowStale"u8)) target.AllowStale = reader.ReadBool();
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

    /// <summary>A text, as <paramref name="known"/> when it is the same.</summary>
    private static string ReadText(ref MsgPackReader reader, string known)
    {
        ReadOnlySpan<byte> raw = reader.ReadKey();
        if (raw.IsEmpty) return "";
        return System.Text.Ascii.Equals(raw, known) ? known : System.Text.Encoding.UTF8.GetString(raw);
    }

    private static ReadOnlyMemory<byte> ReadInPlace(ref MsgPackReader reader, ReadOnlyMemory<byte> body)
    {
        ReadOnlySpan<byte> raw = reader.ReadKey();
        return raw.IsEmpty ? default : body.Slice(reader.Consumed - raw.Length, raw.Length);
    }
}
