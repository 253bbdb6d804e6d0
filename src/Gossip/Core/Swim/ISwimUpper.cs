using Consul.Fast.Gossip.Core.Messages;

namespace Consul.Fast.Gossip.Core.Swim;

/// <summary>The callbacks from the failure detector to the Serf layer.</summary>
internal interface ISwimUpper
{
    /// <summary>The payload for this node's acks, or empty for none.</summary>
    ReadOnlyMemory<byte> AckPayload { get; }

    void OnJoin(int slot);

    void OnLeave(int slot);

    void OnUpdate(int slot);

    /// <summary>Called when another node claims a member's name.</summary>
    void OnConflict(int slot, in Alive other);

    /// <summary>Called when a member acks a direct probe in time.</summary>
    void OnPingCompleted(int slot, TimeSpan roundTrip, ReadOnlyMemory<byte> payload);
}
