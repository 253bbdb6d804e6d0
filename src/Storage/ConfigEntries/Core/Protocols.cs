namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Determines a service's protocol.</summary>
internal static class Protocols
{
    public const string Tcp = "tcp";

    public static bool IsHttpLike(string protocol) => protocol is "http" or "http2" or "grpc";

    /// <summary>Returns the protocol from service-defaults, or from proxy-defaults if the service has no entry.</summary>
    public static string Get(ServiceConfigEntry? service, ProxyConfigEntry? proxies)
    {
        string protocol = service is null ? WeakText(ForProxies(proxies)) : service.Protocol;
        return protocol.Length == 0 ? Tcp : protocol.ToLowerInvariant();
    }

    /// <summary>Returns whether proxy-defaults have a list or a map in place of the protocol, which counts as TCP here.</summary>
    public static bool IsMalformed(ProxyConfigEntry? proxies) =>
        ForProxies(proxies) is not (null or string or bool or long or ulong or double);

    /// <summary>Reads the protocol from proxy-defaults. The key is case-insensitive; an exact match takes precedence.</summary>
    private static object? ForProxies(ProxyConfigEntry? proxies)
    {
        if (proxies?.Config?.Pairs is not { } config) return null;
        if (config.TryGetValue("protocol", out object? exact)) return exact;
        return config.FirstOrDefault(static pair => pair.Key.Equals("protocol", StringComparison.OrdinalIgnoreCase)).Value;
    }

    /// <summary>Converts a value to a string, accepting numbers and booleans too.</summary>
    private static string WeakText(object? value) => value switch
    {
        string text => text,
        bool flag => flag ? "1" : "0",
        long or ulong or double => value.ToString()!,
        _ => "",
    };
}
