using Consul.Fast.Gossip.Core.Messages;

namespace Consul.Fast.Gossip.Core.Swim;

/// <summary>An indirect probe that this node performs on behalf of another node.</summary>
/// <param name="SeqNo">The sequence number of the ping that this node sent.</param>
/// <param name="RequesterSeqNo">The requester's sequence number.</param>
/// <param name="Requester">The address to send the ack or nack to.</param>
/// <param name="Nack">Whether the requester wants a nack on failure.</param>
internal readonly record struct RelayedPing(uint SeqNo, uint RequesterSeqNo, GossipAddress Requester, bool Nack, TimeSpan Deadline);

/// <summary>
/// A ring buffer of indirect probes, oldest first. All have the same timeout, so the oldest expires first and one timer suffices. Acked
/// probes stay in the ring until they reach its head.
/// </summary>
internal sealed class RelayedPings
{
    /// <summary>More concurrent probes than this indicate a flood rather than real failures, so the oldest probe is dropped.</summary>
    private const int CountMax = 1024;

    private RelayedPing[] _ring = new RelayedPing[4];
    private uint _head;
    private uint _tail;

    public int Count => (int)(_tail - _head);

    public ref RelayedPing First => ref At(_head);

    public void Add(in RelayedPing ping)
    {
        if (Count == CountMax) RemoveFirst();
        if (Count == _ring.Length) Grow();
        At(_tail++) = ping;
    }

    public void RemoveFirst() => _head++;

    /// <summary>Removes the probe with this sequence number, leaving an empty entry. Returns false if there is none.</summary>
    public bool TryTake(uint seqNo, out RelayedPing ping)
    {
        for (uint i = _head; i != _tail; i++)
        {
            ref RelayedPing entry = ref At(i);
            if (entry.SeqNo != seqNo || IsAcked(entry)) continue;
            ping = entry;
            entry = entry with { RequesterSeqNo = 0, Requester = default };
            return true;
        }

        ping = default;
        return false;
    }

    public static bool IsAcked(in RelayedPing ping) => ping.Requester.IsEmpty;

    private ref RelayedPing At(uint index) => ref _ring[index & (uint)(_ring.Length - 1)];

    private void Grow()
    {
        RelayedPing[] larger = new RelayedPing[_ring.Length * 2];
        for (uint i = _head; i != _tail; i++) larger[i & (uint)(larger.Length - 1)] = At(i);
        _ring = larger;
    }
}
