namespace Consul.Fast.Daemon.Text;

/// <summary>
/// The versions that the agent reports. Peers and tools enable features based on the Consul version, so machine-readable output has the API
/// level. The product version is shown to users.
/// </summary>
internal static class ConsulVersion
{
    /// <summary>The Consul version that the API, gossip tags and RPCs are compatible with.</summary>
    public const string ApiLevel = "1.10.12";

    /// <summary>The version of this product, from the build.</summary>
    public static string Product { get; } = typeof(ConsulVersion).Assembly.GetName().Version?.ToString(3) ?? "";
}
