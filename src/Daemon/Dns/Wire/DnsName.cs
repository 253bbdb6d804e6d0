using System.Text;

namespace Consul.Fast.Daemon.Dns.Wire;

/// <summary>
/// Domain names in wire format: length-prefixed labels, terminated by the empty root label. Length bytes are smaller than any ASCII letter,
/// so a whole name can be lowercased and compared bytewise.
/// </summary>
internal static class DnsName
{
    /// <summary>The maximum name length, including the root label.</summary>
    public const int BytesMax = 255;

    public const int LabelMax = 63;

    /// <summary>The bits set in the first byte of a compression pointer.</summary>
    public const int PointerMark = 0xc0;

    /// <summary>The exclusive upper bound of the offsets that a compression pointer can address.</summary>
    public const int PointerReach = 0x4000;

    public const int PointerBytes = 2;

    /// <summary>Returns the length of a name in bytes, including the root label. The name must be complete and uncompressed.</summary>
    public static int Length(ReadOnlySpan<byte> name)
    {
        int at = 0;
        while (name[at] != 0) at += name[at] + 1;
        return at + 1;
    }

    /// <summary>Reads a name from a message, following compression pointers.</summary>
    /// <param name="at">The offset of the name; advanced past it on return.</param>
    /// <param name="target">At least <see cref="BytesMax"/> bytes.</param>
    /// <returns>False if the name is unterminated or too long, or has a pointer that does not point backwards.</returns>
    public static bool TryRead(ReadOnlySpan<byte> message, ref int at, Span<byte> target, out int length)
    {
        length = 0;
        int next = at;
        // Each pointer must point before the previous pointer's target, which prevents loops.
        int floor = at;
        bool isAhead = true;
        while ((uint)next < (uint)message.Length)
        {
            int label = message[next];
            if (label > LabelMax)
            {
                if (label < PointerMark || next + 1 >= message.Length) return false;
                int to = ((label & ~PointerMark) << 8) | message[next + 1];
                if (isAhead) at = next + PointerBytes;
                isAhead = false;
                if (to >= floor) return false;
                next = floor = to;
                continue;
            }

            if (next + 1 + label > message.Length || length + 1 + label > BytesMax) return false;
            message.Slice(next, label + 1).CopyTo(target[length..]);
            length += label + 1;
            next += label + 1;
            if (label > 0) continue;
            if (isAhead) at = next;
            return true;
        }

        return false;
    }

    /// <summary>Copies a name, converting it to lowercase.</summary>
    public static void ToLower(ReadOnlySpan<byte> name, Span<byte> target)
    {
        for (int i = 0; i < name.Length; i++)
        {
            int letter = name[i];
            target[i] = (byte)((uint)(letter - 'A') <= 'Z' - 'A' ? letter | 0x20 : letter);
        }
    }

    /// <summary>Returns whether a name equals a zone or is a subdomain of it. Both must be lowercase.</summary>
    /// <param name="rest">The length in bytes of the labels before the zone.</param>
    public static bool IsWithin(ReadOnlySpan<byte> name, ReadOnlySpan<byte> zone, out int rest)
    {
        rest = name.Length - zone.Length;
        if (rest < 0 || !name.EndsWith(zone)) return false;
        int at = 0;
        while (at < rest) at += name[at] + 1;
        return at == rest;
    }

    /// <summary>Appends the labels of a dotted name, without the root label.</summary>
    /// <param name="text">Only dots are special, with no escapes; a trailing dot is ignored.</param>
    /// <returns>False if a label is empty or too long, or the whole name is too long.</returns>
    public static bool TryAppend(string text, Span<byte> target, ref int length)
    {
        ReadOnlySpan<char> rest = text.AsSpan();
        if (rest.EndsWith('.')) rest = rest[..^1];
        while (true)
        {
            int dot = rest.IndexOf('.');
            ReadOnlySpan<char> label = dot < 0 ? rest : rest[..dot];
            int bytes = label.Length > LabelMax ? int.MaxValue : Encoding.UTF8.GetByteCount(label);
            // Leave room for the root label.
            if (bytes is 0 or > LabelMax || length + bytes + 2 > BytesMax) return false;
            target[length] = (byte)bytes;
            Encoding.UTF8.GetBytes(label, target[(length + 1)..]);
            length += bytes + 1;
            if (dot < 0) return true;
            rest = rest[(dot + 1)..];
        }
    }

    /// <summary>
    /// Converts a dotted name to wire format, or returns null if it is invalid. An empty string or a single dot is the root.
    /// </summary>
    public static byte[]? Parse(string text)
    {
        if (text is "" or ".") return [0];
        Span<byte> name = stackalloc byte[BytesMax];
        int length = 0;
        if (!TryAppend(text, name, ref length)) return null;
        name[length++] = 0;
        return name[..length].ToArray();
    }

    /// <summary>Formats a name in zone file notation, with a trailing dot.</summary>
    public static string Format(ReadOnlySpan<byte> name)
    {
        if (name[0] == 0) return ".";
        var text = new StringBuilder(name.Length);
        for (int at = 0; name[at] != 0; at += name[at] + 1)
        {
            foreach (byte letter in name.Slice(at + 1, name[at]))
            {
                if (letter is (byte)'.' or (byte)'\\') text.Append('\\').Append((char)letter);
                else if (letter is > (byte)' ' and < 0x7f) text.Append((char)letter);
                else text.Append('\\').Append(letter.ToString("D3"));
            }

            text.Append('.');
        }

        return text.ToString();
    }
}
