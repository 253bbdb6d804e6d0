namespace Consul.Fast.Consensus.Core;

/// <summary>Decides for which server IDs a server accepts requests. A caller may have dialed an address that has changed owners.</summary>
internal static class AddresseeRule
{
    /// <summary>
    /// Returns whether a server accepts a request. A server that has been listed in a configuration accepts none that is meant for another
    /// server, because the caller would count it twice. That outlasts its removal: autopilot removes one of the servers that have exchanged
    /// addresses. A server that was never listed may have replaced the addressee after the loss of a disk, and the cluster may need its
    /// replies to elect the leader that will add it.
    /// </summary>
    /// <param name="hasBeenListed">The receiver's <see cref="RaftCore.HasBeenListed"/>.</param>
    /// <param name="predecessor">
    /// The ID for which the server replied before it was listed; empty once a leader has addressed it by its own ID. A wiped server that
    /// kept its ID is listed by the first entry that it receives, and needs the rest of the log: two such servers with a part of it could
    /// otherwise elect one of themselves.
    /// </param>
    /// <param name="addressee">The ID that the caller named; empty for Consul and earlier releases, which name none.</param>
    public static bool Accepts(string serverId, bool hasBeenListed, string predecessor, string addressee) =>
        addressee.Length == 0 || addressee == serverId || !hasBeenListed || addressee == predecessor;
}
