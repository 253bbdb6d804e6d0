using System.Buffers;
using System.Text;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Decodes the <c>Host</c> and <c>:authority</c> headers for Kestrel. Kestrel requires a well-formed host and port, whereas Go checks only
/// the characters, so it also accepts an IPv6 zone (<c>[fe80::1%eth0]:8500</c>) and a percent-encoded socket path. The agent never uses the
/// value, so this encoding replaces the punctuation in such a host with underscores.
/// </summary>
internal sealed class HostHeaderEncoding : Encoding
{
    private const string NameCharacters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789!$&'()-._~";

    /// <summary>Characters that Go accepts anywhere in a host, and Kestrel nowhere or only as delimiters.</summary>
    private const string Punctuation = "%*+,:;=[]";

    private static readonly SearchValues<byte> s_name = SearchValues.Create(ASCII.GetBytes(NameCharacters));
    private static readonly SearchValues<byte> s_ipv6 = SearchValues.Create("0123456789ABCDEFabcdef:."u8);

    public static HostHeaderEncoding Instance { get; } = new();

    /// <summary>The bytes that Go accepts in a host.</summary>
    public static SearchValues<byte> Accepted { get; } = SearchValues.Create(ASCII.GetBytes(NameCharacters + Punctuation));

    public override int GetChars(byte[] bytes, int byteIndex, int byteCount, char[] chars, int charIndex)
    {
        ReadOnlySpan<byte> host = bytes.AsSpan(byteIndex, byteCount);
        Span<char> text = chars.AsSpan(charIndex, byteCount);
        Latin1.GetChars(host, text);
        // An unchanged value lets Kestrel reuse the previous request's string.
        if (IsWellFormed(host)) return byteCount;
        foreach (char punctuation in Punctuation) text.Replace(punctuation, '_');
        return byteCount;
    }

    public override int GetCharCount(byte[] bytes, int index, int count) => count;

    public override int GetMaxCharCount(int byteCount) => byteCount;

    public override int GetBytes(char[] chars, int charIndex, int charCount, byte[] bytes, int byteIndex) =>
        Latin1.GetBytes(chars, charIndex, charCount, bytes, byteIndex);

    public override int GetByteCount(char[] chars, int index, int count) => count;

    public override int GetMaxByteCount(int charCount) => charCount;

    /// <summary>Returns whether the host is a name or a bracketed IPv6 address, with an optional port.</summary>
    private static bool IsWellFormed(ReadOnlySpan<byte> host)
    {
        int colon = host.LastIndexOfAnyExceptInRange((byte)'0', (byte)'9');
        if (colon > 0 && colon < host.Length - 1 && host[colon] == ':') host = host[..colon];
        return host is [(byte)'[', _, _, _, .., (byte)']'] ? !host[1..^1].ContainsAnyExcept(s_ipv6) : !host.ContainsAnyExcept(s_name);
    }
}
