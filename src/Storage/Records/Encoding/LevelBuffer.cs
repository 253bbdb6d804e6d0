using System.Buffers;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Storage.Records;

/// <summary>Selects the fields that a <see cref="LevelBuffer"/> leaves out if their level is above its own.</summary>
public enum LevelOmission
{
    None,
    DescribingFields,
    AllFields,
}

/// <summary>
/// An encoding buffer that records the state level of its content. Codecs report every field and value with a level as they write it, so
/// the result covers exactly the encoded bytes, and content of level 0 costs nothing. Not thread safe.
/// </summary>
/// <param name="level">The highest level of the fields that are never left out.</param>
public sealed class LevelBuffer(LevelOmission omission = LevelOmission.None, int level = 0) : IBufferWriter<byte>
{
    private readonly ArrayBufferWriter<byte> _bytes = new();
    private readonly LevelOmission _omission = omission;
    private readonly int _level = level;

    /// <summary>The written content with the highest level, except describing fields.</summary>
    public StateFeature Required { get; private set; }

    /// <summary>The written describing field with the highest level.</summary>
    public StateFeature Described { get; private set; }

    /// <summary>The written content with the highest level.</summary>
    public StateFeature Highest => Required.Max(Described);

    public ReadOnlySpan<byte> WrittenSpan => _bytes.WrittenSpan;

    public int Capacity => _bytes.Capacity;

    /// <summary>Reports a non-empty field that has a level, and returns whether the codec must leave it out.</summary>
    public static bool Omits(MsgPackWriter writer, StateFeature feature, bool describes)
    {
        if (writer.Output is not LevelBuffer buffer) return false;
        if (feature.Level > buffer._level && buffer._omission >= (describes ? LevelOmission.DescribingFields : LevelOmission.AllFields))
            return true;
        if (describes) buffer.Described = buffer.Described.Max(feature);
        else buffer.Required = buffer.Required.Max(feature);
        return false;
    }

    /// <summary>Reports content that cannot be left out.</summary>
    public static void Require(MsgPackWriter writer, StateFeature? feature)
    {
        if (writer.Output is LevelBuffer buffer) buffer.Required = buffer.Required.Max(feature ?? default);
    }

    /// <summary>Reports a struct's own level, which is computed only if the output records levels.</summary>
    public static void Inspect<T>(MsgPackWriter writer, T value)
        where T : ILeveled
    {
        if (writer.Output is LevelBuffer) Require(writer, value.RequiredFeature);
    }

    /// <summary>Writes a byte string that wraps nested msgpack objects, whose level counts for the outer output.</summary>
    public static void WriteWrapped(MsgPackWriter writer, Action<MsgPackWriter> write)
    {
        var outer = writer.Output as LevelBuffer;
        if (outer is null)
        {
            var plain = new ArrayBufferWriter<byte>();
            write(new MsgPackWriter(plain));
            writer.WriteBytes(plain.WrittenSpan);
            return;
        }

        var inner = new LevelBuffer(outer._omission, outer._level);
        write(new MsgPackWriter(inner));
        writer.WriteBytes(inner.WrittenSpan);
        outer.Required = outer.Required.Max(inner.Required);
        outer.Described = outer.Described.Max(inner.Described);
    }

    public void Reset()
    {
        _bytes.ResetWrittenCount();
        Required = Described = default;
    }

    public void Advance(int count) => _bytes.Advance(count);

    public Memory<byte> GetMemory(int sizeHint = 0) => _bytes.GetMemory(sizeHint);

    public Span<byte> GetSpan(int sizeHint = 0) => _bytes.GetSpan(sizeHint);
}
