namespace Consul.Fast.Consensus.Core;

/// <summary>
/// Decides for which server IDs a server accepts requests. A caller may have dialed an address that has changed owners. Thread safe: the
/// transport applies the rule before a request reaches the core.
/// </summary>
internal sealed class AddresseeRule(string serverId)
{
    private volatile bool _hasBeenListed;

    /// <summary>
    /// The ID for which the server replied before it was listed; empty once a leader has addressed it by its own ID. A wiped server that
    /// kept its ID is listed by the first entry that it receives, and needs the rest of the log: until it has that, its votes are unproven,
    /// and the cluster may have no quorum without it.
    /// </summary>
    private volatile string _predecessor = "";

    /// <summary>Whether a configuration that this server recovered, or has had since, lists it. Only the core sets it.</summary>
    public bool HasBeenListed
    {
        get => _hasBeenListed;
        set => _hasBeenListed = value;
    }

    /// <summary>
    /// Returns whether the server accepts a request. A server that has been listed in a configuration accepts none that is meant for
    /// another server, because the caller would count it twice. That outlasts its removal: autopilot removes one of the servers that have
    /// exchanged addresses. A server that was never listed may have replaced the addressee after the loss of a disk, and the cluster may
    /// need its replies to elect the leader that will add it.
    /// </summary>
    /// <param name="addressee">The ID that the caller named; empty for Consul, which names none.</param>
    public bool TryAccept(string addressee, bool isFromLeader)
    {
        if (addressee.Length == 0) return true;
        if (addressee == serverId)
        {
            if (isFromLeader) _predecessor = "";
            return true;
        }

        if (HasBeenListed) return addressee == _predecessor;
        _predecessor = addressee;
        return true;
    }
}
