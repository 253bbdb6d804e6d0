using System.Globalization;

namespace Consul.Fast.Net.GoCompat;

/// <summary>Formats floating-point numbers as Consul does in JSON.</summary>
public static class GoFloat
{
    /// <summary>Returns the shortest string that round-trips. Uses an exponent below 1e-6 and at or above 1e21.</summary>
    public static string Format(double value) => Format(value, Math.Abs(value).ToString("R", CultureInfo.InvariantCulture));

    /// <summary>Returns the shortest string that round-trips at single precision.</summary>
    public static string Format(float value) => Format(value, Math.Abs(value).ToString("R", CultureInfo.InvariantCulture));

    private static string Format(double value, string shortest)
    {
        if (value == 0) return double.IsNegative(value) ? "-0" : "0";
        (string digits, int exponent) = Decompose(shortest);
        string sign = value < 0 ? "-" : "";
        if (Math.Abs(value) is < 1e-6 or >= 1e21)
        {
            string fraction = digits.Length > 1 ? $".{digits.AsSpan(1)}" : "";
            return $"{sign}{digits[0]}{fraction}e{(exponent < 0 ? '-' : '+')}{Math.Abs(exponent)}";
        }

        if (exponent < 0) return $"{sign}0.{new string('0', -exponent - 1)}{digits}";
        return digits.Length <= exponent + 1
            ? sign + digits.PadRight(exponent + 1, '0')
            : $"{sign}{digits.AsSpan(0, exponent + 1)}.{digits.AsSpan(exponent + 1)}";
    }

    /// <summary>Splits a formatted number into its significant digits and the decimal exponent of the first digit.</summary>
    private static (string Digits, int Exponent) Decompose(string number)
    {
        int end = number.IndexOf('E', StringComparison.Ordinal);
        int exponent = end < 0 ? 0 : int.Parse(number.AsSpan(end + 1), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture);
        string mantissa = end < 0 ? number : number[..end];
        int point = mantissa.IndexOf('.', StringComparison.Ordinal);
        string digits = mantissa.Replace(".", "", StringComparison.Ordinal);
        string significant = digits.TrimStart('0');
        exponent += (point < 0 ? digits.Length : point) - 1 - (digits.Length - significant.Length);
        return (significant.TrimEnd('0'), exponent);
    }
}
