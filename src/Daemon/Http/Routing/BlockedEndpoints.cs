namespace Consul.Fast.Daemon.Http.Routing;

/// <summary>
/// Applies <c>http_config.block_endpoints</c>. A configuration cannot name the routes that were added after it was written, so such a route
/// is also blocked if the route of Consul 1.10 to the same data is.
/// </summary>
internal static class BlockedEndpoints
{
    /// <summary>Returns whether a configured path prefix blocks a request.</summary>
    public static bool Blocks(string prefix, HttpExchange exchange, Route route)
    {
        if (exchange.PathStartsWith(prefix)) return true;
        if (route.Traits.BlockedWith is not { Length: > 0 } older) return false;
        string name = route.Traits.ArgumentParameter is { } parameter ? exchange.Query.Get(parameter) ?? "" : exchange.Argument;
        foreach (string pattern in older)
        {
            if ((pattern + name).StartsWith(prefix, StringComparison.Ordinal)) return true;
        }

        return false;
    }
}
