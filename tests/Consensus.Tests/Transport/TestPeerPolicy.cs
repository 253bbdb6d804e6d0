using System.Collections.Concurrent;
using Consul.Fast.Consensus.Transport;

namespace Consul.Fast.Consensus.Tests.Transport;

internal sealed class TestPeerPolicy(string cluster) : IRaftPeerPolicy
{
    public string Cluster => cluster;

    public string? FenceReason { get; init; }

    public int Level { get; init; }

    public int RequiredLevel { get; set; }

    /// <summary>The address that is rejected unless it sends a cluster ID.</summary>
    public string? UnknownAddress { get; init; }

    /// <summary>The error for every peer that has not greeted.</summary>
    public string? VersionError { get; set; }

    public ConcurrentQueue<string> OtherClusters { get; } = new();

    public string? CheckUnidentifiedPeer(string address) => address == UnknownAddress ? "unknown" : null;

    public string? CheckPeerVersion(string address) => VersionError;

    public void OnOtherCluster(string id) => OtherClusters.Enqueue(id);
}
