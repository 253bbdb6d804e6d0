using System.Buffers.Binary;
using Consul.Fast.Gossip.Wire;

namespace Consul.Fast.Daemon.Pools;

/// <summary>An event that this agent received, or is about to fire.</summary>
/// <param name="LTime">The event's Lamport time in the pool; 0 until it is fired.</param>
internal sealed record UserEvent(ConsulEventPayload Content, ulong LTime)
{
    private const int UuidBytes = 16;

    /// <summary>
    /// The query index of a list that ends with this event. It is derived from the ID, or is the Lamport time if the ID is not a UUID.
    /// </summary>
    public ulong Index => IndexOf(Content.Id) ?? LTime;

    /// <summary>Returns the XOR of the two halves of a UUID, or null if the ID is not a UUID.</summary>
    public static ulong? IndexOf(string id)
    {
        Span<byte> bytes = stackalloc byte[UuidBytes];
        if (!Guid.TryParseExact(id, "D", out Guid uuid) || !uuid.TryWriteBytes(bytes, bigEndian: true, out _)) return null;
        return BinaryPrimitives.ReadUInt64BigEndian(bytes) ^ BinaryPrimitives.ReadUInt64BigEndian(bytes[sizeof(ulong)..]);
    }
}
