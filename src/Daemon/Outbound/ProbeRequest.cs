using System.Buffers;
using System.Globalization;
using System.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Outbound;

/// <summary>An HTTP request sent by a check.</summary>
internal sealed record ProbeRequest(string Method, ProbeUrl Url)
{
    private const string Letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
    private static readonly SearchValues<char> TokenCharacters = SearchValues.Create(Letters + "!#$%&'*+-.^_`|~");

    /// <summary>Headers that the encoder handles itself instead of copying them from the check's headers.</summary>
    private static readonly string[] OwnHeaders = ["Host", "User-Agent", "Content-Length", "Transfer-Encoding", "Trailer"];

    /// <summary>Header names are case insensitive and may repeat.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Headers { get; init; } = [];

    public ReadOnlyMemory<byte> Body { get; init; }

    /// <summary>
    /// Overrides the host in the Host header and in the URL sent to a proxy. It does not affect certificate verification.
    /// </summary>
    public string HostHeader { get; init; } = "";

    /// <summary>Returns the first value of a header, or an empty string.</summary>
    public string Header(string name)
    {
        foreach ((string key, string value) in Headers)
        {
            if (key.Equals(name, StringComparison.OrdinalIgnoreCase)) return value;
        }

        return "";
    }

    /// <summary>Gzip is requested, and decoded, only when the check sets no encoding or range itself.</summary>
    public bool AcceptsGzip => Method != "HEAD" && Header("Accept-Encoding").Length == 0 && Header("Range").Length == 0;

    public static bool IsToken(string text) => text.Length > 0 && !text.AsSpan().ContainsAnyExcept(TokenCharacters);

    /// <summary>Validates the request. Returns the error, or null.</summary>
    public string? Validate()
    {
        foreach ((string name, string value) in Headers)
        {
            if (!IsToken(name)) return $"net/http: invalid header field name {GoText.Quote(name)}";
            if (HasControls(value)) return $"net/http: invalid header field value for {GoText.Quote(name)}";
        }

        if (Url.Scheme is not ("http" or "https")) return $"unsupported protocol scheme {GoText.Quote(Url.Scheme)}";
        return Url.HostName.Length == 0 ? "http: no Host in request URL" : null;
    }

    /// <param name="proxyCredentials">
    /// Null unless the request is sent to a proxy with an absolute URL; empty if that proxy needs no credentials.
    /// </param>
    public byte[] Encode(string? proxyCredentials)
    {
        var text = new StringBuilder();
        string host = HostHeader.Length > 0 ? HostHeader : Url.Host;
        string target = proxyCredentials is null ? Url.Target : $"{Url.Scheme}://{host}{Url.Target}";
        text.Append(CultureInfo.InvariantCulture, $"{Method} {target} HTTP/1.1\r\n");
        Append("Host", host);
        if (Header("User-Agent") is { Length: > 0 } agent) Append("User-Agent", agent);
        if (Body.Length > 0 || Method is "POST" or "PUT" or "PATCH") Append("Content-Length", $"{Body.Length}");
        foreach ((string name, string value) in Headers)
        {
            if (!OwnHeaders.Contains(name, StringComparer.OrdinalIgnoreCase)) Append(name, value);
        }

        if (Url.Credentials is { } credentials && Header("Authorization").Length == 0) Append("Authorization", credentials);
        if (proxyCredentials is { Length: > 0 }) Append("Proxy-Authorization", proxyCredentials);
        if (AcceptsGzip) Append("Accept-Encoding", "gzip");
        // A protocol upgrade needs the connection to stay open.
        if (Header("Upgrade").Length == 0) Append("Connection", "close");
        text.Append("\r\n");
        byte[] head = Encoding.UTF8.GetBytes(text.ToString());
        return Body.Length == 0 ? head : [.. head, .. Body.Span];

        void Append(string name, string value) => text.Append(name).Append(": ").Append(value.Trim(' ', '\t')).Append("\r\n");
    }

    private static bool HasControls(string value)
    {
        foreach (char c in value)
        {
            if ((c < ' ' && c != '\t') || c == '\x7f') return true;
        }

        return false;
    }
}
