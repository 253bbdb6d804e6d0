using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Core.Serf;

namespace Consul.Fast.Gossip.Core;

// Local commands. A command that takes a token finishes with a Completed or KeysCollected output that carries the token.
internal sealed partial class GossipCore
{
    /// <summary>Joins the nodes at these addresses, one at a time. The array is retained until the join completes.</summary>
    /// <param name="ignoreOld">Whether to skip events fired before the join.</param>
    public void Join(TimeSpan now, JoinTarget[] targets, bool ignoreOld, long token)
    {
        Enter(now);
        _serf.Join(targets, ignoreOld, token);
        Finish();
    }

    /// <summary>Leaves the pool permanently. The core keeps acking probes until it is discarded.</summary>
    /// <returns>False if a leave was already started, in which case no completion follows.</returns>
    public bool TryLeave(TimeSpan now, long token)
    {
        Enter(now);
        bool begun = _serf.TryLeave(token);
        Finish();
        return begun;
    }

    /// <summary>Marks a failed member as left throughout the pool.</summary>
    /// <param name="prune">Whether to remove the member from the member list immediately.</param>
    public void ForceLeave(TimeSpan now, ReadOnlyMemory<byte> node, bool prune, long token)
    {
        Enter(now);
        _serf.ForceLeave(node, prune, token);
        Finish();
    }

    /// <summary>Broadcasts new tags, given in encoded form.</summary>
    /// <returns>False if the tags are too large, in which case no completion follows.</returns>
    public bool TryUpdateMeta(TimeSpan now, ReadOnlyMemory<byte> meta, long token)
    {
        Enter(now);
        bool begun = _serf.TryUpdateMeta(meta, token);
        Finish();
        return begun;
    }

    /// <summary>Fires a user event, which is also delivered locally.</summary>
    /// <param name="ltime">The event's Lamport time, or 0 if it was not fired.</param>
    public FireResult FireEvent(TimeSpan now, ReadOnlyMemory<byte> name, ReadOnlyMemory<byte> payload, bool canCoalesce, out ulong ltime)
    {
        Enter(now);
        FireResult result = _serf.FireEvent(name, payload, canCoalesce, out ltime);
        Finish();
        return result;
    }

    /// <summary>Sends a query to all members that match the filters, including this node.</summary>
    /// <returns>False if the query is too large.</returns>
    public bool TryQuery(TimeSpan now, in SerfQueryRequest request, out QueryId id)
    {
        Enter(now);
        bool begun = _serf.TryQuery(request, out id);
        Finish();
        return begun;
    }

    /// <summary>
    /// Responds to a query delivered through <see cref="IGossipOutput.Query"/>. Only one response is allowed, before the query's deadline.
    /// </summary>
    public RespondResult Respond(TimeSpan now, QueryId id, ReadOnlyMemory<byte> payload)
    {
        Enter(now);
        return _serf.Respond(id, payload);
    }

    /// <summary>Runs a key operation on all members, this node included.</summary>
    /// <returns>False if the query is too large, in which case no result follows.</returns>
    public bool TryQueryKeys(TimeSpan now, KeyOperation operation, ReadOnlyMemory<byte> key, byte relayFactor, long token)
    {
        Enter(now);
        bool begun = _serf.TryQueryKeys(operation, key, relayFactor, token);
        Finish();
        return begun;
    }

    /// <summary>Responds to a key query delivered through <see cref="IGossipOutput.KeyQuery"/>.</summary>
    public RespondResult RespondKey(TimeSpan now, QueryId id, in SerfKeyResponse response)
    {
        Enter(now);
        return _serf.RespondKey(id, response);
    }
}
