namespace Consul.Fast.Consensus.Core;

/// <summary>A configuration and the index of its log entry. Index 0 with no servers means that there is no configuration.</summary>
internal sealed record ConfigurationPoint(ClusterConfiguration Configuration, ulong Index)
{
    public static readonly ConfigurationPoint None = new(ClusterConfiguration.Empty, 0);
}
