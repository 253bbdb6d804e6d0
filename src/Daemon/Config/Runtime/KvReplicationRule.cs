namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>A key prefix that the leader replicates from another datacenter.</summary>
/// <param name="Prefix">The prefix in the source datacenter.</param>
/// <param name="DestinationPrefix">Replaces <paramref name="Prefix"/> in this datacenter.</param>
internal sealed record KvReplicationRule(string SourceDatacenter, string Prefix, string DestinationPrefix)
{
    /// <summary>Prefixes of source keys that are not replicated.</summary>
    public IReadOnlyList<string> Excludes { get; init; } = [];

    /// <summary>The token for the source datacenter; empty to use the replication token.</summary>
    public string Token { get; init; } = "";
}
