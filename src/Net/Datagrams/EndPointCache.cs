using System.Net;

namespace Consul.Fast.Net.Datagrams;

/// <summary>
/// Caches the <c>IPEndPoint</c> of recently used addresses, so that logging and dialing the same few peers does not allocate. Bounded: a
/// new address evicts the entry in its slot. Thread safe and lock-free.
/// </summary>
internal static class EndPointCache
{
    /// <summary>Must be a power of two. A probe round and a push/pull involve only a few dozen peers.</summary>
    private const int SlotCount = 1024;

    private static readonly Entry?[] Entries = new Entry?[SlotCount];

    public static IPEndPoint Get(PeerAddress address)
    {
        ref Entry? slot = ref Entries[address.GetHashCode() & (SlotCount - 1)];
        Entry? entry = Volatile.Read(ref slot);
        if (entry is null || entry.Address != address)
        {
            entry = new Entry(address, new IPEndPoint(address.ToIPAddress(), address.Port));
            Volatile.Write(ref slot, entry);
        }

        return entry.EndPoint;
    }

    private sealed class Entry(PeerAddress address, IPEndPoint endPoint)
    {
        public PeerAddress Address { get; } = address;

        public IPEndPoint EndPoint { get; } = endPoint;
    }
}
