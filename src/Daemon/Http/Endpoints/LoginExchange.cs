namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Helpers shared by the login endpoints.</summary>
internal static class LoginExchange
{
    /// <summary>Returns the target datacenter of a write, defaulting to the local datacenter.</summary>
    public static string AskedDatacenter(this HttpExchange exchange) =>
        exchange.Datacenter() is { Length: > 0 } asked ? asked : exchange.Options.Datacenter;
}
