using System.Globalization;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks;

/// <summary>Rewrites the target of an exposed check to use a proxy's address. Pure.</summary>
internal static class ExposedTarget
{
    /// <summary>Rewrites an HTTP check's URL, preserving the scheme, path and query.</summary>
    public static string FromUrl(string url, string address, int port)
    {
        int scheme = url.IndexOf("://", StringComparison.Ordinal);
        int start = scheme < 0 ? 0 : scheme + 3;
        int length = url.AsSpan(start).IndexOfAny('/', '?', '#');
        return url[..start] + FormatAddress(address, port) + (length < 0 ? "" : url[(start + length)..]);
    }

    /// <summary>Rewrites a gRPC check's target, preserving the service name after the slash.</summary>
    public static string FromGrpc(string target, string address, int port)
    {
        int slash = target.IndexOf('/', StringComparison.Ordinal);
        return FormatAddress(address, port) + (slash < 0 ? "" : target[slash..]);
    }

    /// <summary>Returns the path that a proxy must expose for an HTTP or gRPC check, or null if the check's target has no port.</summary>
    /// <param name="listenerPort">The proxy port that the check connects to.</param>
    public static ExposePath? GetPath(CheckType check, int listenerPort)
    {
        bool isHttp = check.Http.Length > 0;
        if (!Uri.TryCreate(isHttp ? check.Http : "grpc://" + check.Grpc, UriKind.Absolute, out Uri? target) || target.Port < 0) return null;
        return isHttp
            ? new ExposePath(listenerPort, target.AbsolutePath, target.Port, "http", ParsedFromCheck: true)
            : new ExposePath(listenerPort, "/grpc.health.v1.Health/Check", target.Port, "http2", ParsedFromCheck: true);
    }

    private static string FormatAddress(string address, int port) =>
        string.Create(CultureInfo.InvariantCulture, $"{(address.Contains(':') ? $"[{address}]" : address)}:{port}");
}
