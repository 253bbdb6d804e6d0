namespace Consul.Fast.Consensus.Transport;

/// <summary>
/// Decides which peers a <see cref="RaftTransport"/> communicates with. The logs of two clusters may match in index and term but differ in
/// content, so Raft itself cannot distinguish them. Called from any thread; no member may block.
/// </summary>
public interface IRaftPeerPolicy
{
    /// <summary>The ID of the cluster that the log belongs to, empty for none. Peers with different IDs reject each other.</summary>
    string Cluster { get; }

    /// <summary>The reason this server must not exchange requests with any peer; null if it is not fenced.</summary>
    string? FenceReason { get; }

    /// <summary>The highest state level that this server can apply. Peers exchange their levels when they connect.</summary>
    int Level => 0;

    /// <summary>The state level of the log. No requests are exchanged with a peer of a lower level, which would misapply the log.</summary>
    int RequiredLevel => 0;

    /// <summary>Checks a peer that sent no cluster ID, by the <c>ip:port</c> in its request.</summary>
    /// <returns>Null to accept the peer, otherwise the reason for rejecting it.</returns>
    string? CheckUnidentifiedPeer(string address);

    /// <summary>
    /// Checks the version of a peer that sent neither a cluster ID nor a state level. Called for every request, because the version may
    /// become known only after the peer has connected.
    /// </summary>
    /// <returns>Null to accept the request, otherwise the reason for rejecting it.</returns>
    string? CheckPeerVersion(string address) => null;

    /// <summary>Called when a peer rejects this server because the peer belongs to the cluster with this ID.</summary>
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
