using Consul.Fast.Gossip.Core.Members;

namespace Consul.Fast.Gossip.Core.Serf;

/// <summary>An intent for a node that is not yet a member.</summary>
internal readonly record struct Intent(bool IsLeave, ulong LTime, TimeSpan SeenAt);

/// <summary>
/// Buffers the latest intent for each unknown node, because a join or leave intent may arrive before the node's alive message.
/// </summary>
internal sealed class IntentBuffer
{
    /// <summary>Limits the number of names, so that a flood of forged names cannot exhaust memory.</summary>
    private const int CountMax = 16384;

    /// <summary>Keyed by name hash. Colliding names share an entry, which at worst loses an intent, never a member.</summary>
    private readonly Dictionary<ulong, Intent> _intents = [];

    public int Count => _intents.Count;

    /// <summary>Stores the intent if it is newer than the buffered intent. Returns false if it was not stored.</summary>
    public bool TryAdd(ReadOnlySpan<byte> name, in Intent intent)
    {
        ulong hash = NodeIdentity.ComputeHash(name);
        if (_intents.TryGetValue(hash, out Intent known))
        {
            if (intent.LTime <= known.LTime) return false;
        }
        else if (_intents.Count >= CountMax)
        {
            return false;
        }

        _intents[hash] = intent;
        return true;
    }

    public bool TryGet(ReadOnlySpan<byte> name, out Intent intent) => _intents.TryGetValue(NodeIdentity.ComputeHash(name), out intent);

    /// <summary>Removes intents seen before <paramref name="time"/>.</summary>
    public void ForgetBefore(TimeSpan time)
    {
        foreach ((ulong hash, Intent intent) in _intents)
        {
            // Dictionary allows removal during enumeration, and the order does not matter.
            if (intent.SeenAt < time) _intents.Remove(hash);
        }
    }
}
