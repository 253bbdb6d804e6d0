using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Peering.Core;

/// <summary>The fixed inputs of one stream.</summary>
/// <param name="peering">The local record at the start of the stream.</param>
/// <param name="secret">The secret with which the stream is opened.</param>
/// <param name="importRate">Outlives the stream, so that a peer cannot reset it by reconnecting.</param>
internal sealed class PeerSessionOptions(
    ClusterPeering peering, string secret, string datacenter, PeeringLimits limits, RateBudget importRate)
{
    public ClusterPeering Peering => peering;

    public string Secret => secret;

    /// <summary>The local datacenter.</summary>
    public string Datacenter => datacenter;

    public PeeringLimits Limits => limits;

    public RateBudget ImportRate => importRate;

    /// <summary>Shared by all peers.</summary>
    public ImportMemory Memory { get; init; } = new(long.MaxValue);

    /// <summary>The number of peerings at the start of the stream.</summary>
    public int PeerCount { get; init; } = 1;

    public ImportBuffers Buffers => Memory.DivideBuffers(PeerCount);

    /// <summary>The local locality, which a dialer reports in Open.</summary>
    public Locality? Locality { get; init; }
}
