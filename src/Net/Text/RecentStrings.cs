using System.Buffers;
using System.Text;

namespace Consul.Fast.Net.Text;

/// <summary>
/// Creates the short strings that recur in many requests, such as tokens and names, without allocating each time. A string is reused only
/// if it equals the text, so the table affects no result. A new string replaces the one in its slot. Thread safe.
/// </summary>
public static class RecentStrings
{
    private const int LengthMax = 64;

    /// <summary>A power of two. The table retains at most 150 KB.</summary>
    private const int Slots = 1024;

    private static readonly string?[] s_slots = new string?[Slots];

    public static string Get(ReadOnlySpan<char> text)
    {
        if (text.Length is 0 or > LengthMax) return text.ToString();
        // The hash has a random seed, so a caller cannot choose which string its text is compared with.
        ref string? slot = ref s_slots[string.GetHashCode(text) & (Slots - 1)];
        return Volatile.Read(ref slot) is { } known && text.SequenceEqual(known) ? known : slot = text.ToString();
    }

    public static string Get(ReadOnlySpan<byte> utf8)
    {
        Span<char> text = stackalloc char[LengthMax];
        return Ascii.ToUtf16(utf8, text, out int length) == OperationStatus.Done ? Get(text[..length]) : Encoding.UTF8.GetString(utf8);
    }
}
