namespace Consul.Fast.Storage.State;

/// <summary>The names of the services under which a peer exports the mesh gateways that lead to its other services.</summary>
public static class ExportedSidecars
{
    private const string Suffix = "-sidecar-proxy";

    public static string GetName(string service) => service + Suffix;

    /// <summary>Returns the service that a <c>-sidecar-proxy</c> name stands for; null for other names.</summary>
    public static string? FindDestination(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return name.EndsWith(Suffix, StringComparison.OrdinalIgnoreCase) ? name[..^Suffix.Length] : null;
    }
}
