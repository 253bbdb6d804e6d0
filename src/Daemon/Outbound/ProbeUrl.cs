using System.Globalization;
using System.Text;

namespace Consul.Fast.Daemon.Outbound;

/// <summary>
/// A URL parsed the way Go's HTTP library parses it. It is sent as written, and escaped only where necessary. .NET's <c>Uri</c> would
/// normalize paths, interpret numeric host names as addresses, and unescape sequences that servers may distinguish.
/// </summary>
internal sealed partial record ProbeUrl
{
    /// <summary>The lowercase scheme; empty for a relative reference.</summary>
    public string Scheme { get; private init; } = "";

    /// <summary><c>user:password</c> as written; null if absent.</summary>
    public string? UserInfo { get; private init; }

    /// <summary>The host as written, including brackets and port.</summary>
    public string Host { get; private init; } = "";

    /// <summary>The escaped path.</summary>
    public string Path { get; private init; } = "";

    /// <summary>The query string as written; null if absent.</summary>
    public string? Query { get; private init; }

    /// <summary>The remainder of a URL like <c>localhost:80</c>, whose host was parsed as a scheme; null for all other URLs.</summary>
    public string? Opaque { get; private init; }

    /// <summary>The host without brackets and port.</summary>
    public string HostName => Host[..HostEnd].Trim('[', ']');

    /// <summary>The explicit port, or else the scheme's default port; 0 for unknown schemes.</summary>
    public int Port
    {
        get
        {
            string text = Host.Length > HostEnd ? Host[(HostEnd + 1)..] : "";
            if (text.Length == 0) return Scheme switch { "http" => 80, "https" => 443, "socks5" => 1080, _ => 0 };
            return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int port) ? port : int.MaxValue;
        }
    }

    /// <summary>The request target for the HTTP request line.</summary>
    public string Target => (Path.Length == 0 ? "/" : Path) + (Query is null ? "" : "?" + Query);

    /// <summary>The user and password as a Basic authorization header value; null if absent.</summary>
    public string? Credentials
    {
        get
        {
            if (UserInfo is null) return null;
            string[] parts = UserInfo.Split(':', 2);
            string text = Uri.UnescapeDataString(parts[0]) + ":" + (parts.Length > 1 ? Uri.UnescapeDataString(parts[1]) : "");
            return "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
        }
    }

    private int HostEnd
    {
        get
        {
            int colon = Host.LastIndexOf(':');
            return colon > Host.LastIndexOf(']') ? colon : Host.Length;
        }
    }

    /// <summary>Resolves a <c>Location</c> header against this URL. Returns null and an error message on failure.</summary>
    public ProbeUrl? Resolve(string location, out string error)
    {
        if (!TryParse(location, out ProbeUrl reference, out error)) return null;
        string scheme = reference.Scheme.Length > 0 ? reference.Scheme : Scheme;
        if (reference.Opaque is not null) return reference;
        if (reference.Scheme.Length > 0 || reference.Host.Length > 0 || reference.UserInfo is not null)
        {
            return reference with { Scheme = scheme, Path = WithoutDots(reference.Path) };
        }

        string path = reference.Path.StartsWith('/') ? reference.Path
            : reference.Path.Length == 0 ? Path
            : Path[..(Path.LastIndexOf('/') + 1)] + reference.Path;
        return this with
        {
            Path = WithoutDots(path),
            Query = reference.Path.Length == 0 && reference.Query is null ? Query : reference.Query,
        };
    }

    /// <summary>Formats the URL for headers and error messages. The password is never included.</summary>
    public string ToString(bool withUser)
    {
        if (Opaque is not null) return $"{Scheme}:{Opaque}{(Query is null ? "" : "?" + Query)}";
        string user = "";
        if (withUser && UserInfo is not null)
        {
            int colon = UserInfo.IndexOf(':', StringComparison.Ordinal);
            user = (colon < 0 ? UserInfo : UserInfo[..colon] + ":***") + "@";
        }

        string start = Scheme.Length == 0 ? "" : Scheme + "://";
        return $"{start}{user}{Host}{Path}{(Query is null ? "" : "?" + Query)}";
    }

    public override string ToString() => ToString(withUser: true);

    /// <summary>Resolves <c>.</c> and <c>..</c> segments.</summary>
    private static string WithoutDots(string path)
    {
        if (path.Length == 0) return path;
        var steps = new List<string>();
        string[] parts = path.Split('/');
        for (int i = 0; i < parts.Length; i++)
        {
            bool isLast = i == parts.Length - 1;
            if (parts[i] is "." or "..")
            {
                if (parts[i] == ".." && steps.Count > 1) steps.RemoveAt(steps.Count - 1);
                // A directory ends with a slash.
                if (isLast) steps.Add("");
                continue;
            }

            steps.Add(parts[i]);
        }

        string result = string.Join('/', steps);
        return result.StartsWith('/') ? result : "/" + result;
    }
}
