using System.Globalization;
using System.Text;

namespace Consul.Fast.Daemon.Outbound;

/// <summary>
/// A URL as Consul's HTTP library reads it. It is sent as written, escaped only where necessary; the framework's own type would
/// shorten paths, take hosts for numbers and unescape what servers may distinguish.
/// </summary>
internal sealed partial record ProbeUrl
{
    /// <summary>In lower case; empty for a reference without one.</summary>
    public string Scheme { get; private init; } = "";

    /// <summary><c>user:password</c> as written; null without.</summary>
    public string? UserInfo { get; private init; }

    /// <summary>As written, with brackets and port.</summary>
    public string Host { get; private init; } = "";

    /// <summary>Escaped.</summary>
    public string Path { get; private init; } = "";

    /// <summary>As written; null without.</summary>
    public string? Query { get; private init; }

    /// <summary>The rest of a URL like <c>localhost:80</c>, whose host was taken for a scheme; null for all others.</summary>
    public string? Opaque { get; private init; }

    /// <summary>The host without brackets and port.</summary>
    public string HostName => Host[..HostEnd].Trim('[', ']');

    /// <summary>The port as written, or that of the scheme; 0 for schemes that have none here.</summary>
    public int Port
    {
        get
        {
            string text = Host.Length > HostEnd ? Host[(HostEnd + 1)..] : "";
            if (text.Length == 0) return Scheme switch { "http" => 80, "https" => 443, "socks5" => 1080, _ => 0 };
            return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int port) ? port : int.MaxValue;
        }
    }

    /// <summary>What stands in the first line of a request.</summary>
    public string Target => (Path.Length == 0 ? "/" : Path) + (Query is null ? "" : "?" + Query);

    /// <summary>User and password in the form of a header; null without.</summary>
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

    /// <summary>The URL that a <c>Location</c> names, seen from this one; null with the text of the fault.</summary>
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

    /// <summary>For headers and faults: never with a user and a password.</summary>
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

    /// <summary>Takes the steps of <c>.</c> and <c>..</c>.</summary>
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
