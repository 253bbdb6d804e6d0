namespace Consul.Fast.Daemon.Text;

/// <summary>
/// The product version, which is shown to users. Peers and tools enable features based on the Consul version, so machine-readable output
/// has <see cref="ApiVersion.Release"/> instead.
/// </summary>
internal static class ConsulVersion
{
    /// <summary>The node metadata key that holds the Consul version of the node's agent.</summary>
    public const string NodeMetaKey = "consul-version";

    /// <summary>The version of this product, from the build.</summary>
    public static string Product { get; } = typeof(ConsulVersion).Assembly.GetName().Version?.ToString(3) ?? "";
}
