namespace Consul.Fast.Fuzz.Mutation;

/// <summary>Values at the edges of what parsers and tables handle.</summary>
internal static class OddValues
{
    public static readonly object[] Numbers =
    [
        0L, 1L, -1L, 2L, 3L, 100L, 127L, 128L, 255L, 256L, 65535L, 65536L, (long)int.MaxValue, (long)int.MinValue, 1L << 31, 1L << 32,
        1_000_000_000L, 1L << 53, 1L << 62, long.MaxValue, long.MinValue, 1UL << 63, ulong.MaxValue,
        0.5, -0.0, 1e-300, 1e19, 1e30, -1e30, double.MaxValue, double.NaN, double.PositiveInfinity,
    ];

    /// <summary>In the form of <see cref="Tree"/>, with one byte per character.</summary>
    public static readonly string[] Strings =
    [
        "", " ", "\0", "\u0001", "\n", "\r\n", "\t", "\u007f", "\u0080", "\u00c0", "\u00ff", "\u00ed\u00a0\u0080", "\u00ef\u00bb\u00bf",
        "*", "/", "//", ".", "..", "../", "-", "_", ":", "%", "%00", "%zz", "?", "#", "\"", "\\", "${", "{{", "}}", "(", "[", "<<EOF\n",
        "0", "-1", "1e999", "0x7fffffffffffffff", "2147483648", "9223372036854775807", "18446744073709551615", "99999999999999999999",
        "1ns", "-1s", "10s", "2562047h", "-2562047h", "0001-01-01T00:00:00Z", "9999-12-31T23:59:59.999999999-23:59",
        "0000-01-01T00:00:00+23:59", "0.0.0.0", "::", "[::1]:0", "127.0.0.1:99999", "fe80::1%lo", "255.255.255.255/0",
        "00000000-0000-0000-0000-000000000000", "00000000-0000-0000-0000-000000000002", "anonymous", "default", "consul", "global", "dc2",
        "$ID", "$AccessorID", "$SecretID", new string('a', 64), new string('a', 300), new string('9', 400),
        // Characters whose length or identity changes with their case.
        .. ((string[])["\u0130", "\u00df", "\u212a", "\u017f", "\u023a", "\U0001F600"]).Select(Tree.FromUnicode),
    ];
}
