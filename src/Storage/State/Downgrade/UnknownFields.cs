using System.Globalization;
using System.Text;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Storage.State.Downgrade;

/// <summary>The non-empty fields of an encoded value that its codec drops, as a tree with the shape of the value.</summary>
internal sealed class UnknownFields
{
    /// <summary>Deeper than any declared structure. Only free-form maps nest further, and their codec drops nothing.</summary>
    private const int DepthMax = 16;

    private static readonly UnknownFields s_none = new();

    private readonly List<string> _names = [];
    private readonly Dictionary<string, UnknownFields> _children = new(StringComparer.Ordinal);

    /// <summary>Whether the value or anything nested in it has an unknown field.</summary>
    public bool Any => _names.Count > 0 || _children.Count > 0;

    /// <summary>The unknown fields of the value itself.</summary>
    public IReadOnlyList<string> Names => _names;

    /// <summary>The unknown fields of the value and of everything nested in it.</summary>
    public IEnumerable<string> AllNames => _names.Concat(_children.Values.SelectMany(static child => child.AllNames));

    /// <summary>The unknown fields inside a known field or a map value.</summary>
    public UnknownFields this[string key] => _children.GetValueOrDefault(key, s_none);

    /// <summary>The unknown fields inside a list item.</summary>
    public UnknownFields this[int index] => this[index.ToString(CultureInfo.InvariantCulture)];

    /// <summary>Allocates nothing if there is no unknown field.</summary>
    /// <param name="original">The value as it was received.</param>
    /// <param name="known">The value after decoding and encoding it again.</param>
    public static UnknownFields Find(ReadOnlySpan<byte> original, ReadOnlySpan<byte> known) => Find(original, known, depth: 0) ?? s_none;

    /// <summary>Returns the tree without some fields of the value itself.</summary>
    public UnknownFields Except(IEnumerable<string> names)
    {
        var rest = new UnknownFields();
        rest._names.AddRange(_names.Except(names));
        foreach ((string key, UnknownFields child) in _children.ExceptBy(names, static child => child.Key)) rest._children[key] = child;
        return rest;
    }

    /// <summary>Finds the value of a key in an encoded map.</summary>
    public static bool TryGetValue(ReadOnlySpan<byte> map, ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        var reader = new MsgPackReader(map);
        for (int left = reader.ReadMapHeader(); left > 0 && !reader.Failed; left--)
        {
            bool isMatch = ReadKey(ref reader).SequenceEqual(key);
            value = reader.ReadEncoded();
            if (isMatch) return true;
        }

        value = default;
        return false;
    }

    private static UnknownFields? Find(ReadOnlySpan<byte> original, ReadOnlySpan<byte> known, int depth)
    {
        MsgPackKind kind = new MsgPackReader(original).Peek();
        if (kind is not (MsgPackKind.Map or MsgPackKind.Array) || kind != new MsgPackReader(known).Peek()) return null;
        if (depth == DepthMax || original.SequenceEqual(known)) return null;
        return kind == MsgPackKind.Map ? FindInMap(original, known, depth) : FindInList(original, known, depth);
    }

    private static UnknownFields? FindInMap(ReadOnlySpan<byte> original, ReadOnlySpan<byte> known, int depth)
    {
        MsgPackReader reader = new(original), cursor = new(known);
        UnknownFields? found = null;
        cursor.ReadMapHeader();
        for (int left = reader.ReadMapHeader(); left > 0 && !reader.Failed; left--)
        {
            ReadOnlySpan<byte> key = ReadKey(ref reader), value = reader.ReadEncoded();
            if (TryReadNext(ref cursor, key, out ReadOnlySpan<byte> knownValue) || TryGetValue(known, key, out knownValue))
            {
                if (Find(value, knownValue, depth + 1) is { } nested) (found ??= new())._children[Encoding.UTF8.GetString(key)] = nested;
            }
            else if (!IsUnset(key, value, depth))
            {
                (found ??= new())._names.Add(Encoding.UTF8.GetString(key));
            }
        }

        return found;
    }

    private static UnknownFields? FindInList(ReadOnlySpan<byte> original, ReadOnlySpan<byte> known, int depth)
    {
        MsgPackReader reader = new(original), knownReader = new(known);
        UnknownFields? found = null;
        int count = Math.Min(reader.ReadArrayHeader(), knownReader.ReadArrayHeader());
        for (int i = 0; i < count; i++)
        {
            if (Find(reader.ReadEncoded(), knownReader.ReadEncoded(), depth + 1) is { } nested)
                (found ??= new())._children[i.ToString(CultureInfo.InvariantCulture)] = nested;
        }

        return found;
    }

    /// <summary>Avoids a search when both maps have their keys in the same order, as they usually do.</summary>
    private static bool TryReadNext(scoped ref MsgPackReader cursor, ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        MsgPackReader next = cursor;
        bool isMatch = !next.AtEnd && ReadKey(ref next).SequenceEqual(key);
        value = isMatch ? next.ReadEncoded() : default;
        if (isMatch) cursor = next;
        return isMatch;
    }

    private static ReadOnlySpan<byte> ReadKey(scoped ref MsgPackReader reader) =>
        reader.Peek() == MsgPackKind.Raw ? reader.ReadKey() : reader.ReadEncoded();

    /// <summary>Whether a field has Go's zero value, or names the default partition, namespace or failover mode.</summary>
    private static bool IsUnset(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, int depth)
    {
        var reader = new MsgPackReader(value);
        switch (reader.Peek())
        {
            case MsgPackKind.Raw or MsgPackKind.Bin:
                ReadOnlySpan<byte> text = reader.ReadBytesInPlace(out _);
                return text.IsEmpty || (text.SequenceEqual("default"u8) && (key.EndsWith("Partition"u8) || key.EndsWith("Namespace"u8)))
                    || (text.SequenceEqual("sequential"u8) && key.SequenceEqual("Mode"u8));
            case MsgPackKind.Map when depth < DepthMax:
                for (int left = reader.ReadMapHeader(); left > 0 && !reader.Failed; left--)
                {
                    if (!IsUnset(ReadKey(ref reader), reader.ReadEncoded(), depth + 1)) return false;
                }

                return true;
            case var kind:
                return kind switch
                {
                    MsgPackKind.Nil => true,
                    MsgPackKind.Bool => !reader.ReadBool(),
                    MsgPackKind.SignedInteger => reader.ReadInt64() == 0,
                    MsgPackKind.UnsignedInteger => reader.ReadUInt64() == 0,
                    MsgPackKind.Float => reader.ReadFloat64() == 0,
                    MsgPackKind.Array => reader.ReadArrayHeader() == 0,
                    _ => false,
                };
        }
    }
}
