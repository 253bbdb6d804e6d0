using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Wire.Packets;

namespace Consul.Fast.Gossip.Node;

/// <summary>
/// Defers received messages until the probes in the same batch have been acked. There are two bounded lanes: alive messages, notably
/// refutations, take priority over suspect and Serf messages. Messages that don't fit are dropped like lost packets. Bytes are copied so
/// that the datagram buffers can be released. Usually empty, and allocates only to grow.
/// </summary>
internal sealed class MessageBacklog
{
    /// <summary>Maximum messages per lane.</summary>
    public const int DepthMax = 1024;

    /// <summary>Maximum total bytes in both lanes. A single message may be as large as a datagram.</summary>
    public const int BytesMax = 1024 * 1024;

    private readonly Lane _alive = new();
    private readonly Lane _others = new();
    private byte[] _bytes = new byte[64 * 1024];
    private int _used;

    /// <summary>Messages dropped so far.</summary>
    public long Dropped { get; private set; }

    public void Add(in PacketMessage message, GossipAddress from)
    {
        Lane lane = message.Type == MessageType.Alive ? _alive : _others;
        int length = message.Bytes.Length;
        if (lane.IsFull || !TryFreeSpace(length))
        {
            Dropped++;
            return;
        }

        message.Bytes.CopyTo(_bytes.AsMemory(_used));
        lane.Add(new Entry(message.Type, _used, length, from));
        _used += length;
    }

    /// <summary>
    /// Dequeues the next message, whose memory is valid until the next <c>Add</c>. Returns false if the backlog is empty.
    /// </summary>
    public bool TryTake(out PacketMessage message, out GossipAddress from)
    {
        bool found = _alive.TryTake(out Entry entry) || _others.TryTake(out entry);
        message = found ? new PacketMessage(entry.Type, _bytes.AsMemory(entry.Offset, entry.Length)) : default;
        from = entry.From;
        if (!found) _used = 0;
        return found;
    }

    private bool TryFreeSpace(int length)
    {
        if (length <= _bytes.Length - _used) return true;
        if (length > BytesMax - _used) return false;
        Array.Resize(ref _bytes, Math.Min(BytesMax, Math.Max(2 * _bytes.Length, _used + length)));
        return true;
    }

    private readonly record struct Entry(MessageType Type, int Offset, int Length, GossipAddress From);

    private sealed class Lane
    {
        private Entry[] _entries = new Entry[64];
        private int _count;
        private int _taken;

        public bool IsFull => _count == DepthMax;

        public void Add(in Entry entry)
        {
            if (_count == _entries.Length) Array.Resize(ref _entries, Math.Min(DepthMax, 2 * _count));
            _entries[_count++] = entry;
        }

        public bool TryTake(out Entry entry)
        {
            if (_taken < _count)
            {
                entry = _entries[_taken++];
                return true;
            }

            _count = 0;
            _taken = 0;
            entry = default;
            return false;
        }
    }
}
