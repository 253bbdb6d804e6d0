namespace Consul.Fast.Consensus.Transport;

/// <summary>
/// Decides which peers a <see cref="RaftTransport"/> talks to. The logs of two clusters may agree in index and term and differ in
/// content, so Raft itself cannot tell them apart. Called from any thread; no member may block.
/// </summary>
public interface IRaftPeerPolicy
{
    /// <summary>The ID of the cluster that the log belongs to, empty for none. Peers with different IDs reject each other.</summary>
    string Cluster { get; }

    /// <summary>Why this server must not exchange requests with any peer; null while it may.</summary>
    string? FenceReason { get; }

    /// <summary>Checks a peer that sent no cluster ID, by the <c>ip:port</c> in its request.</summary>
    /// <returns>Null to accept the peer, otherwise why not.</returns>
    string? CheckUnidentifiedPeer(string address);

    /// <summary>A peer rejected this server because the peer belongs to the cluster with this ID.</summary>
    void OnOtherCluster(string id);
}

/// <summary>Has no cluster ID, and accepts every peer.</summary>
internal sealed class OpenPeerPolicy : IRaftPeerPolicy
{
    public string Cluster => "";

    public string? FenceReason => null;

    public string? CheckUnidentifiedPeer(string address) => null;

    public void OnOtherCluster(string id)
    {
        // Without an ID, no peer rejects this server.
    }
}
