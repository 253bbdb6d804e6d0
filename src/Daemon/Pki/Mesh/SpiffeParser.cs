namespace Consul.Fast.Daemon.Pki.Mesh;

/// <summary>Parses SPIFFE URIs. The path is split before it is unescaped, so a name may contain a slash.</summary>
internal static class SpiffeParser
{
    private const string FormatError = "SPIFFE ID is not in the expected format: ";

    /// <summary>Returns whether an error, perhaps from a server, means that a URI's path is that of no identity.</summary>
    public static bool IsFormatError(string error) => error.Contains(FormatError, StringComparison.Ordinal);

    public static bool TryParse(string uri, out SpiffeId? id, out string? error)
    {
        id = null;
        int colon = uri.IndexOf(':', StringComparison.Ordinal);
        if (colon < 0 || !uri.AsSpan(0, colon).Equals(SpiffeId.Scheme, StringComparison.OrdinalIgnoreCase))
        {
            error = "SPIFFE ID must have 'spiffe' scheme";
            return false;
        }

        string rest = uri[(colon + 1)..];
        int end = rest.AsSpan().IndexOfAny('?', '#');
        if (end >= 0) rest = rest[..end];
        string host = "";
        if (rest.StartsWith("//", StringComparison.Ordinal))
        {
            int slash = rest.IndexOf('/', 2);
            host = slash < 0 ? rest[2..] : rest[2..slash];
            host = host[(host.LastIndexOf('@') + 1)..];
            rest = slash < 0 ? "" : rest[slash..];
        }

        string[] parts = rest.Split('/');
        foreach (ref string part in parts.AsSpan())
        {
            if (UriPath.TryUnescape(part, out string plain, out string? problem)) part = plain;
            else
            {
                error = $"parse \"{uri}\": invalid URL escape \"{problem}\"";
                return false;
            }
        }

        id = FromParts(host, parts);
        error = id is null ? FormatError + uri : null;
        return id is not null;
    }

    /// <summary>Builds an ID from the path segments. The first segment precedes the leading slash, so it must be empty.</summary>
    private static SpiffeId? FromParts(string host, string[] parts)
    {
        if (parts is [""]) return Signing(host);
        if (parts[0].Length > 0 || parts.AsSpan(1).Contains("")) return null;
        return parts switch
        {
            [_, "ns", var name, "dc", var datacenter, "svc", var service] => new SpiffeService(host, name, datacenter, service),
            [_, "agent", "client", "dc", var datacenter, "id", var node] => new SpiffeAgent(host, datacenter, node),
            [_, "agent", "server", "dc", var datacenter] => new SpiffeServer(host, datacenter),
            [_, "gateway", "mesh", "dc", var datacenter] => new SpiffeMeshGateway(host, datacenter),
            _ => null,
        };
    }

    private static SpiffeSigning? Signing(string host)
    {
        int dot = host.IndexOf('.', StringComparison.Ordinal);
        return dot > 0 ? new SpiffeSigning(host[..dot], host[(dot + 1)..]) : null;
    }
}
