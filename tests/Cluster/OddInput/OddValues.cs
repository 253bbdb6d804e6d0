using System.Text;

namespace Consul.Fast.Cluster.Tests.OddInput;

/// <summary>Odd names and extreme numbers. A name has one character per byte, so that it can be invalid UTF-8.</summary>
internal static class OddValues
{
    /// <summary>The names of a family are used together, because they could be mistaken for each other.</summary>
    public static readonly string[][] Families =
    [
        ["web", "web\0", "web\0db", "db\0web", "\0", "web\u0001"],
        ["web", "WEB", "k", ToBytes("\u212a"), ToBytes("\u0130"), ToBytes("\U0001f600")],
        ["web/db", "web.db", "web:db", "web\ndb", "*", "\"\\%$"],
        ["", " ", "web\u00ff", "\u00ed\u00a0\u0080", "consul", new('w', 64), new('w', 3000)],
    ];

    public static readonly string[] Integers =
    [
        "0", "-1", "65535", "65536", "2147483647", "-2147483648", "4294967296",
        "9223372036854775807", "-9223372036854775808", "18446744073709551615",
    ];

    public static readonly string[] Fractions = ["0", "-0.0", "-1", "5e-324", "1e19", "3.5e38", "1.7e308", "-1.7e308"];

    public static readonly string[] Durations = ["0s", "1ns", "-1ns", "1s", "24h", "1200h", "2562047h47m16s", "-2562047h47m16s"];

    public static string EscapeForUrl(string name) =>
        string.Concat(name.Select(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '.' ? $"{c}" : $"%{(int)c:X2}"));

    public static string EscapeForJson(string name) =>
        string.Concat(name.Select(static c => c is < ' ' or '"' or '\\' ? $"\\u{(int)c:x4}" : $"{c}"));

    private static string ToBytes(string text) => Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text));
}
