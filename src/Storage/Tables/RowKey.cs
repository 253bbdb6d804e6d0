using System.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Tables;

/// <summary>Builds table keys from names and IDs.</summary>
internal static class RowKey
{
    /// <summary>Returns the key for a case-insensitive name.</summary>
    public static byte[] FromName(string name)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddLower(name);
        return key.ToArray();
    }

    /// <summary>Returns the key prefix of all rows under a name.</summary>
    public static byte[] GetScope(string name)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddScope(name);
        return key.ToArray();
    }

    /// <summary>Returns the lowercased name that a key starts with.</summary>
    public static string ReadScope(ReadOnlySpan<byte> key) => KeyBuilder.Decode(GetFirstPart(key));

    /// <summary>Returns a key up to its first separator, which is the key of the name that it starts with.</summary>
    public static ReadOnlySpan<byte> GetFirstPart(ReadOnlySpan<byte> key) => key[..key.IndexOf((byte)0)];

    /// <summary>Compares names as the tables do, which for some letters differs from an ordinal comparison that ignores case.</summary>
    public static bool IsSameName(string left, string right) =>
        left == right || string.Equals(left.ToLowerInvariant(), right.ToLowerInvariant(), StringComparison.Ordinal);

    /// <summary>Returns the key for a UUID.</summary>
    public static byte[] FromUuid(string id)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddUuid(id);
        return key.ToArray();
    }

    /// <summary>Returns the key for a case-sensitive string. It is not escaped, so no other part may follow it.</summary>
    public static byte[] FromText(string text) => Encoding.UTF8.GetBytes(text);

    /// <summary>Appends <c>name\0</c>, the key prefix of all rows under a node or service.</summary>
    public static void AddScope(ref this KeyBuilder key, string name)
    {
        key.AddLower(name);
        key.AddSeparator();
    }

    /// <summary>Appends a normalized UUID. An invalid UUID is appended as text and matches no row.</summary>
    public static void AddUuid(ref this KeyBuilder key, string id)
    {
        Span<byte> digits = stackalloc byte[UuidText.MaxDigits];
        int count = UuidText.Normalize(id, digits);
        if (count < 0) key.AddExact(id);
        else key.Add(digits[..count]);
    }
}
