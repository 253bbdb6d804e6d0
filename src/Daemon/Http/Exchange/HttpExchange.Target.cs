using System.Text;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Net.GoCompat;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http;

/// <content>Resolves the request target to a route.</content>
internal sealed partial class HttpExchange
{
    /// <summary>Finds the route. Returns false if a response has already been set.</summary>
    internal bool TryRoute(RouteTable routes)
    {
        if (_target == AnyPath)
        {
            Empty();
            return false;
        }

        ReadOnlySpan<char> path = _target.AsSpan(_pathStart, _pathEnd - _pathStart);
        if (!UrlPath.IsPlain(path))
        {
            // A path that starts with two slashes is never passed on as sent, because it may be an API path with an extra slash.
            if (!path.StartsWith("//", StringComparison.Ordinal) && routes.Match(path) is { Traits.TakesPathAsSent: true } reader)
            {
                _route = reader;
                return true;
            }

            if (!TryDecodePath(path, out byte[]? asNamed)) return false;
            if (asNamed is not null && ((IsWrite && RejectUncleanName(routes, asNamed)) || RejectOtherRoute(routes, asNamed))) return false;
            if (routes.LacksSlash(PathChars))
            {
                Redirect(UrlPath.Escape(_decoded) + "/");
                return false;
            }

            if (asNamed is not null)
            {
                Redirect(UrlPath.Escape(_decoded));
                return false;
            }
        }

        _route = routes.Match(PathChars);
        if (_route is { IsPrefix: false } || !routes.LacksSlash(PathChars)) return true;
        Redirect(UrlPath.Escape(Encoding.Latin1.GetBytes(PathChars.ToString())) + "/");
        return false;
    }

    internal Route? Route => _route;

    private bool IsWrite => !HttpMethods.IsGet(Method) && !HttpMethods.IsHead(Method);

    /// <summary>Parses the query string. Returns its first error, or null.</summary>
    internal string? ParseQuery() => _query.Parse(_target, _pathEnd + 1);

    internal bool PathStartsWith(string prefix) => _decoded is null
        ? PathChars.StartsWith(prefix, StringComparison.Ordinal)
        : _decoded.AsSpan().StartsWith(Encoding.UTF8.GetBytes(prefix));

    /// <summary>
    /// Rejects a write whose name would change when the path is cleaned. Clients follow redirects silently, and would write or delete a
    /// different key. Reads are still redirected, because clients that join key segments with an extra slash rely on it.
    /// </summary>
    private bool RejectUncleanName(RouteTable routes, ReadOnlySpan<byte> path)
    {
        if (routes.Match(Encoding.Latin1.GetString(path)) is not { IsPrefix: true, IsApi: true } route) return false;
        string name = GoText.Quote(Encoding.UTF8.GetString(path[route.Pattern.Length..]));
        Text(
            StatusCodes.Status400BadRequest,
            $"Invalid name {name}: a name in a path must not begin with \"/\" or have an empty, \".\" or \"..\" part");
        return true;
    }

    /// <summary>
    /// Rejects a name whose <c>..</c> segments lead out of its route. An application that builds names from its input would otherwise be
    /// redirected to any other endpoint, with its token.
    /// </summary>
    private bool RejectOtherRoute(RouteTable routes, ReadOnlySpan<byte> path)
    {
        int parent = path.IndexOf("/.."u8);
        if (parent < 0) return false;
        byte[] start = path[..(parent + 1)].ToArray();
        string before = Encoding.Latin1.GetString(start, 0, UrlPath.Clean(start));
        if (routes.Match(before) is not { IsPrefix: true, IsApi: true } route) return false;
        if ($"{PathChars}/".StartsWith(route.Pattern, StringComparison.Ordinal)) return false;
        Text(StatusCodes.Status400BadRequest, $"Invalid path {GoText.Quote(path)}: its \"..\" parts must not leave {route.Pattern}");
        return true;
    }

    /// <param name="path">The path as sent.</param>
    /// <param name="asNamed">The decoded path before cleaning, if cleaning changed it; otherwise null.</param>
    private bool TryDecodePath(ReadOnlySpan<char> path, out byte[]? asNamed)
    {
        asNamed = null;
        var bytes = new byte[Math.Max(1, path.Length * 3)];
        if (!UrlPath.TryDecode(path, bytes, out int length))
        {
            Headers.Connection = "close";
            Text(StatusCodes.Status400BadRequest, "400 Bad Request");
            return false;
        }

        if (!_options.Http.DisableUnprintableCharFilter && UrlPath.HasUnprintable(bytes.AsSpan(0, length)))
        {
            Empty(StatusCodes.Status400BadRequest);
            return false;
        }

        _decoded = bytes[..length];
        int cleanedLength = UrlPath.Clean(_decoded);
        if (cleanedLength != length)
        {
            asNamed = bytes[..length];
            _decoded = _decoded[..cleanedLength];
        }

        _decodedLatin1 = Encoding.Latin1.GetString(_decoded);
        return true;
    }

    private void Redirect(string path)
    {
        string location = path + _target[_pathEnd..];
        if (location.Any(char.IsControl))
        {
            Text(StatusCodes.Status400BadRequest, "Invalid query: a control character must be percent-encoded");
            return;
        }

        Headers.Location = location;
        if (Method != HttpMethods.Get)
        {
            Empty(StatusCodes.Status301MovedPermanently);
            return;
        }

        string link = location.Replace("&", "&amp;", StringComparison.Ordinal).Replace("\"", "&#34;", StringComparison.Ordinal)
            .Replace("'", "&#39;", StringComparison.Ordinal).Replace("<", "&lt;", StringComparison.Ordinal)
            .Replace(">", "&gt;", StringComparison.Ordinal);
        Text(StatusCodes.Status301MovedPermanently, $"<a href=\"{link}\">Moved Permanently</a>.\n\n", "text/html; charset=utf-8");
    }
}
