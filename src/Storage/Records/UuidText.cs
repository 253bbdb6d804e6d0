namespace Consul.Fast.Storage.Records;

/// <summary>Validates and normalizes UUIDs for lookups, which accept either case and hyphens in any position.</summary>
public static class UuidText
{
    /// <summary>The maximum number of hex digits in an ID, which equals its length in characters.</summary>
    public const int MaxDigits = Length;

    private const int Length = 36;
    private const int MaxHyphens = 4;

    /// <summary>Validates an ID and returns the error, or null.</summary>
    public static string? Check(string text)
    {
        if (text.Length != Length) return "UUID must be 36 characters";
        int hyphens = text.AsSpan().Count('-');
        if (hyphens > MaxHyphens) return $"UUID should have maximum of 4 \"-\"; got {hyphens}";
        if ((Length - hyphens) % 2 != 0) return "Input (without hyphens) must be even length";
        foreach (char c in text)
        {
            if (c != '-' && !char.IsAsciiHexDigit(c)) return $"Invalid UUID: encoding/hex: invalid byte: U+{(int)c:X4} '{c}'";
        }

        return null;
    }

    /// <summary>Validates a node ID, whose hyphens must be in the standard positions, and returns the error, or null.</summary>
    public static string? CheckStrict(string text)
    {
        if (text.Length != Length) return "uuid string is wrong length";
        if (text[8] != '-' || text[13] != '-' || text[18] != '-' || text[23] != '-') return "uuid is improperly formatted";
        for (int i = 0; i < Length; i++)
        {
            char c = text[i];
            if (i is not (8 or 13 or 18 or 23) && !char.IsAsciiHexDigit(c)) return $"encoding/hex: invalid byte: U+{(int)c:X4} '{c}'";
        }

        return null;
    }

    /// <summary>Writes the lowercase hex digits of an ID or ID prefix, which is the form used for comparisons.</summary>
    /// <returns>The number of digits, or -1 if the string is not a valid ID prefix.</returns>
    public static int Normalize(string text, Span<byte> digits)
    {
        if (text.Length > Length) return -1;
        int count = 0;
        foreach (char c in text)
        {
            if (c == '-') continue;
            if (!char.IsAsciiHexDigit(c)) return -1;
            digits[count++] = (byte)(c is >= 'A' and <= 'F' ? c | 0x20 : c);
        }

        return count;
    }
}
