using System.Globalization;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Storage.Queries;

/// <summary>Parses and formats numbers and booleans the way Go does.</summary>
internal static class GoNumber
{
    /// <summary>
    /// Parses an integer. The prefixes <c>0x</c>, <c>0o</c>, <c>0b</c> and <c>0</c> select the base; underscores may separate digits.
    /// </summary>
    /// <exception cref="HilException">The string is not a valid integer.</exception>
    public static long ParseInteger(string text)
    {
        bool isNegative = text.StartsWith('-');
        ReadOnlySpan<char> digits = isNegative || text.StartsWith('+') ? text.AsSpan(1) : text;
        int radix = GetRadix(digits, out int prefix);
        bool isValid = !digits.IsEmpty && HasDigitsAroundUnderscores(digits);
        UInt128 number = 0;
        foreach (char c in digits[prefix..])
        {
            if (c == '_') continue;
            int digit = char.IsAsciiHexDigit(c) ? Convert.ToInt32(c.ToString(), 16) : radix;
            isValid &= digit < radix;
            number = UInt128.Min((number * (UInt128)radix) + (UInt128)digit, ulong.MaxValue);
        }

        if (!isValid) throw CreateError("StringToInt: strconv.ParseInt", text, "invalid syntax");
        if (number > (UInt128)long.MaxValue + (isNegative ? 1u : 0u))
            throw CreateError("StringToInt: strconv.ParseInt", text, "value out of range");
        return isNegative ? unchecked(-(long)number) : (long)number;
    }

    /// <exception cref="HilException">The string is not a valid number.</exception>
    public static double ParseFloat(string text)
    {
        const NumberStyles style = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;
        string unsigned = text.TrimStart('+', '-').ToLowerInvariant();
        if (text.Length - unsigned.Length <= 1)
        {
            if (unsigned is "inf" or "infinity") return text[0] == '-' ? double.NegativeInfinity : double.PositiveInfinity;
            if (text.Length == 3 && unsigned == "nan") return double.NaN;
        }

        bool isValid = HasDigitsAroundUnderscores(unsigned) && unsigned.Length > 0
            && (char.IsAsciiDigit(unsigned[0]) || unsigned[0] == '.');
        string digits = text.Replace("_", "", StringComparison.Ordinal);
        if (!isValid || !double.TryParse(digits, style, CultureInfo.InvariantCulture, out double number))
            throw CreateError("StringToFloat: strconv.ParseFloat", text, "invalid syntax");
        return double.IsFinite(number) ? number : throw CreateError("StringToFloat: strconv.ParseFloat", text, "value out of range");
    }

    /// <exception cref="HilException">The string is not a valid boolean.</exception>
    public static bool ParseFlag(string text) => text switch
    {
        "1" or "t" or "T" or "TRUE" or "true" or "True" => true,
        "0" or "f" or "F" or "FALSE" or "false" or "False" => false,
        _ => throw CreateError("StringToBool: strconv.ParseBool", text, "invalid syntax"),
    };

    /// <summary>Returns the shortest string that round-trips, using an exponent for magnitudes below 1e-4 or at least 1e6.</summary>
    public static string Format(double number)
    {
        if (double.IsNaN(number)) return "NaN";
        if (double.IsInfinity(number)) return number > 0 ? "+Inf" : "-Inf";
        if (number == 0) return double.IsNegative(number) ? "-0" : "0";
        string scientific = number.ToString("E16", CultureInfo.InvariantCulture);
        for (int digits = 0; digits < 16; digits++)
        {
            string shorter = number.ToString($"E{digits}", CultureInfo.InvariantCulture);
            if (double.Parse(shorter, CultureInfo.InvariantCulture) != number) continue;
            scientific = shorter;
            break;
        }

        int mark = scientific.IndexOf('E', StringComparison.Ordinal);
        int exponent = int.Parse(scientific.AsSpan(mark + 1), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture);
        if (exponent is < -4 or >= 6) return $"{scientific[..mark]}e{(exponent < 0 ? '-' : '+')}{Math.Abs(exponent):d2}";
        int decimals = Math.Max(0, mark - (number < 0 ? 1 : 0) - 2 - exponent);
        return number.ToString($"F{(scientific.Contains('.') ? decimals : Math.Max(0, -exponent))}", CultureInfo.InvariantCulture);
    }

    private static int GetRadix(ReadOnlySpan<char> digits, out int prefix)
    {
        prefix = 0;
        if (digits.IsEmpty || digits[0] != '0') return 10;
        prefix = digits.Length >= 3 && digits[1] is 'b' or 'B' or 'o' or 'O' or 'x' or 'X' ? 2 : 1;
        return prefix == 1 ? 8 : digits[1] switch { 'b' or 'B' => 2, 'o' or 'O' => 8, _ => 16 };
    }

    /// <summary>Returns whether every underscore is between two digits or directly after a base prefix.</summary>
    private static bool HasDigitsAroundUnderscores(ReadOnlySpan<char> digits)
    {
        for (int i = 0; i < digits.Length; i++)
        {
            if (digits[i] != '_') continue;
            bool afterMark = i == 2 && digits[0] == '0' && digits[1] is 'b' or 'B' or 'o' or 'O' or 'x' or 'X';
            if (i == 0 || i == digits.Length - 1 || !char.IsAsciiHexDigit(digits[i + 1])) return false;
            if (!char.IsAsciiHexDigit(digits[i - 1]) && !afterMark) return false;
        }

        return true;
    }

    private static HilException CreateError(string function, string text, string what) =>
        new($"__builtin_{function}: parsing {GoText.Quote(text)}: {what}");
}
