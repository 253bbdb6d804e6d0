using System.Text;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Daemon.Tests.Rpc;

/// <summary>Formats encoded objects as text, sorting only the maps that Go encodes in random order.</summary>
internal static class OrderedMaps
{
    private static readonly HashSet<string> FreeMaps =
    [
        "Meta", "NodeMeta", "NodeMetaFilters", "TaggedAddresses", "ServiceMeta", "ServiceTaggedAddresses", "Services", "Config",
        "ProxyConfig", "nested", "Subsets", "Failover", "Nodes", "Targets",
    ];

    public static string Create(byte[] encoded)
    {
        var reader = new MsgPackReader(encoded);
        // Config entries are encoded inside byte strings.
        string text = reader.Peek() == MsgPackKind.Raw ? Inside(reader.ReadBytesInPlace(out _)) : Next(ref reader, "");
        Assert.False(reader.Failed);
        Assert.True(reader.AtEnd);
        return text;
    }

    /// <param name="name">The map key under which the object appears.</param>
    private static string Next(ref MsgPackReader reader, string name)
    {
        switch (reader.Peek())
        {
            case MsgPackKind.Array:
                var items = new List<string>();
                for (int i = reader.ReadArrayHeader(); i > 0; i--) items.Add(Next(ref reader, ""));
                return $"[{string.Join(", ", items)}]";
            case MsgPackKind.Map:
                var pairs = new List<string>();
                for (int i = reader.ReadMapHeader(); i > 0; i--)
                {
                    string key = Encoding.UTF8.GetString(reader.ReadKey());
                    pairs.Add($"{key}: {Next(ref reader, key)}");
                }

                if (FreeMaps.Contains(name)) pairs.Sort(StringComparer.Ordinal);
                return $"{{{string.Join(", ", pairs)}}}";
            case MsgPackKind.Raw:
                ReadOnlySpan<byte> content = reader.ReadBytesInPlace(out _);
                // A leading fixmap byte marks an embedded object, because no valid UTF-8 string starts with one.
                return content is [>= 0x80 and < 0x90, ..] ? Inside(content) : Convert.ToHexStringLower(content);
            default:
                return Convert.ToHexStringLower(reader.ReadEncoded());
        }
    }

    /// <summary>Formats a sequence of concatenated objects.</summary>
    private static string Inside(ReadOnlySpan<byte> content)
    {
        var reader = new MsgPackReader(content);
        var objects = new List<string>();
        while (!reader.AtEnd && !reader.Failed) objects.Add(Next(ref reader, ""));
        return $"<{string.Join("; ", objects)}>";
    }
}
