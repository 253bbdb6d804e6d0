using System.Globalization;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Storage.Inspection;

/// <summary>Flattens encoded records into their fields, at any nesting depth, to compare them.</summary>
internal static class RecordFields
{
    private const int LongestText = 60;

    /// <summary>Lists the differences between two encodings of a record, e.g. <c>Node.Address "10.0.0.1" and "10.0.0.2"</c>.</summary>
    /// <param name="hidesText">Redacts string values and reports only that they differ.</param>
    /// <param name="ignoreIndexes">Ignores the create and modify indexes.</param>
    public static List<string> Compare(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second, bool hidesText, bool ignoreIndexes)
    {
        SortedDictionary<string, string> left = Read(first), right = Read(second);
        var found = new List<string>();
        foreach (string path in left.Keys.Union(right.Keys).Order(StringComparer.Ordinal))
        {
            string name = path[(path.LastIndexOf('.') + 1)..];
            if (ignoreIndexes && name is "CreateIndex" or "ModifyIndex") continue;
            string one = left.GetValueOrDefault(path, "missing"), other = right.GetValueOrDefault(path, "missing");
            if (one == other) continue;
            bool hidden = (hidesText || name is "Token" or "SecretID") && (one.StartsWith('"') || other.StartsWith('"'));
            found.Add(hidden ? $"{path} differs" : $"{path} {Shorten(one)} and {Shorten(other)}");
        }

        return found;
    }

    private static string Shorten(string text) =>
        text.Length <= LongestText ? text : $"{text.AsSpan(0, LongestText)}… ({text.Length} characters)";

    private static SortedDictionary<string, string> Read(ReadOnlySpan<byte> record)
    {
        var fields = new SortedDictionary<string, string>(StringComparer.Ordinal);
        ReadAll(record, "", isWrapped: false, fields);
        return fields;
    }

    /// <summary>Reads a sequence of concatenated msgpack objects.</summary>
    /// <param name="isWrapped">The objects are wrapped in a byte string, as config entries are.</param>
    private static void ReadAll(
        ReadOnlySpan<byte> encoded, string prefix, bool isWrapped, SortedDictionary<string, string> fields)
    {
        var reader = new MsgPackReader(encoded);
        // Iterate, because settings can be nested deeply enough to overflow the call stack.
        var open = new Stack<Container>();
        while (!reader.AtEnd && !reader.Failed)
        {
            string path = prefix;
            if (open.TryPop(out Container container))
            {
                if (container.Left == 0) continue;
                string name = container.IsMap ? reader.ReadString() : container.Next.ToString(CultureInfo.InvariantCulture);
                open.Push(container with { Left = container.Left - 1, Next = container.Next + 1 });
                path = container.Path.Length == 0 ? name : $"{container.Path}.{name}";
            }

            switch (reader.Peek())
            {
                case MsgPackKind.Map:
                    int pairs = reader.ReadMapHeader();
                    if (pairs == 0) fields[path] = "{}";
                    open.Push(new Container(path, pairs, 0, IsMap: true));
                    break;
                case MsgPackKind.Array:
                    int items = reader.ReadArrayHeader();
                    if (items == 0) fields[path] = "[]";
                    open.Push(new Container(path, items, 0, IsMap: false));
                    break;
                case MsgPackKind.Raw:
                    ReadOnlySpan<byte> raw = reader.ReadBytesInPlace(out _);
                    if (IsWrapper(raw, path, isWrapped)) ReadAll(raw, path, isWrapped: true, fields);
                    else fields[path] = GoText.Quote(raw);
                    break;
                default:
                    fields[path] = Scalar(ref reader);
                    break;
            }
        }
    }

    private static string Scalar(ref MsgPackReader reader)
    {
        switch (reader.Peek())
        {
            case MsgPackKind.Nil:
                reader.TryReadNil();
                return "null";
            case MsgPackKind.Bool:
                return reader.ReadBool() ? "true" : "false";
            case MsgPackKind.SignedInteger:
                return reader.ReadInt64().ToString(CultureInfo.InvariantCulture);
            case MsgPackKind.UnsignedInteger:
                return reader.ReadUInt64().ToString(CultureInfo.InvariantCulture);
            case MsgPackKind.Float:
                return reader.ReadFloat64().ToString("R", CultureInfo.InvariantCulture);
            default:
                return $"bytes {Convert.ToHexStringLower(reader.ReadEncoded())}";
        }
    }

    /// <summary>
    /// Returns whether a byte string wraps msgpack: a config entry record is a byte string, and the entry inside may be one too.
    /// </summary>
    private static bool IsWrapper(ReadOnlySpan<byte> raw, string path, bool isWrapped) =>
        isWrapped ? path == "Entry" && raw is [>= 0x80 and < 0x90 or 0xde or 0xdf, ..] : path.Length == 0;

    private readonly record struct Container(string Path, int Left, int Next, bool IsMap);
}
