using System.IO.Compression;
using System.Text;

namespace Consul.Fast.Daemon.Telemetry.Profiles;

/// <summary>Writes the format that <c>go tool pprof</c> reads: a gzipped protobuf message defined by <c>profile.proto</c>.</summary>
internal sealed class ProfileWriter
{
    // Field numbers of the Profile message.
    private const int SampleType = 1;
    private const int Sample = 2;
    private const int Location = 4;
    private const int Function = 5;
    private const int StringTable = 6;
    private const int TimeNanos = 9;
    private const int DurationNanos = 10;
    private const int PeriodType = 11;
    private const int Period = 12;
    private const int Comment = 13;

    /// <summary>Maps each string to its string table index. A name's index also serves as its function ID and location ID.</summary>
    private readonly Dictionary<string, int> _texts = new(StringComparer.Ordinal) { [""] = 0 };

    private ProfileWriter()
    {
    }

    public static byte[] Write(Profile profile)
    {
        using var content = new MemoryStream();
        new ProfileWriter().WriteProfile(content, profile);
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Optimal)) gzip.Write(content.ToArray());
        return compressed.ToArray();
    }

    private void WriteProfile(MemoryStream output, Profile profile)
    {
        byte[] type = Message((1, Text(profile.Type)), (2, Text(profile.Unit)));
        WriteBytes(output, SampleType, type);
        foreach (ProfileSample sample in profile.Samples)
        {
            using var message = new MemoryStream();
            // pprof lists locations leaf first.
            foreach (string name in sample.Names.Reverse()) WriteNumber(message, 1, Text(name));
            WriteNumber(message, 2, sample.Value);
            WriteBytes(output, Sample, message.ToArray());
        }

        foreach (int name in profile.Samples.SelectMany(static sample => sample.Names).Distinct().Select(Text))
        {
            WriteBytes(output, Function, Message((1, name), (2, name), (3, name)));
            using var location = new MemoryStream();
            WriteNumber(location, 1, name);
            WriteBytes(location, 4, Message((1, name)));
            WriteBytes(output, Location, location.ToArray());
        }

        WriteNumber(output, TimeNanos, (profile.Start - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick);
        WriteNumber(output, DurationNanos, profile.Duration.Ticks * TimeSpan.NanosecondsPerTick);
        WriteBytes(output, PeriodType, type);
        WriteNumber(output, Period, 1);
        WriteNumber(output, Comment, Text(profile.Remark));
        foreach (string text in _texts.OrderBy(static entry => entry.Value).Select(static entry => entry.Key))
        {
            WriteBytes(output, StringTable, Encoding.UTF8.GetBytes(text));
        }
    }

    private int Text(string text)
    {
        if (!_texts.TryGetValue(text, out int index)) _texts.Add(text, index = _texts.Count);
        return index;
    }

    private static byte[] Message(params ReadOnlySpan<(int Field, long Value)> fields)
    {
        using var message = new MemoryStream();
        foreach ((int field, long value) in fields) WriteNumber(message, field, value);
        return message.ToArray();
    }

    private static void WriteNumber(MemoryStream output, int field, long value)
    {
        WriteVarint(output, (ulong)field << 3);
        WriteVarint(output, (ulong)value);
    }

    private static void WriteBytes(MemoryStream output, int field, byte[] value)
    {
        WriteVarint(output, ((ulong)field << 3) | 2);
        WriteVarint(output, (ulong)value.Length);
        output.Write(value);
    }

    private static void WriteVarint(MemoryStream output, ulong value)
    {
        for (; value >= 0x80; value >>= 7) output.WriteByte((byte)(value | 0x80));
        output.WriteByte((byte)value);
    }
}
