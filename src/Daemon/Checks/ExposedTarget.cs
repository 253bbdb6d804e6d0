using System.Globalization;

namespace Consul.Fast.Daemon.Checks;

/// <summary>Rewrites the target of an exposed check to use a proxy's address. Pure.</summary>
internal static class ExposedTarget
{
    /// <summary>Rewrites an HTTP check's URL, preserving the scheme, path and query.</summary>
    public static string OfUrl(string url, string address, int port)
    {
        int scheme = url.IndexOf("://", StringComparison.Ordinal);
        int start = scheme < 0 ? 0 : scheme + 3;
        int length = url.AsSpan(start).IndexOfAny('/', '?', '#');
        return url[..start] + Place(address, port) + (length < 0 ? "" : url[(start + length)..]);
    }

    /// <summary>Rewrites a gRPC check's target, preserving the service name after the slash.</summary>
    public static string OfGrpc(string target, string address, int port)
    {
        int slash = target.IndexOf('/', StringComparison.Ordinal);
        return Place(address, port) + (slash < 0 ? "" : target[slash..]);
    }

    private static string Place(string address, int port) =>
        string.Create(CultureInfo.InvariantCulture, $"{(address.Contains(':') ? $"[{address}]" : address)}:{port}");
}
