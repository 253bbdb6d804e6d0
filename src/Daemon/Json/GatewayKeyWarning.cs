namespace Consul.Fast.Daemon.Json;

/// <summary>The warning that an <c>inline-certificate</c> is as readable as any route, which Consul's gateways rely on.</summary>
internal static class GatewayKeyWarning
{
    public static string Format(string name) => "every token with mesh:read or operator:read can read the private key of "
        + $"inline-certificate {name}; use a file-system-certificate, or add mesh = \"deny\" to read-only policies";
}
