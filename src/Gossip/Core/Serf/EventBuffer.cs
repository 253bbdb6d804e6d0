using Consul.Fast.Gossip.Core.Messages;

namespace Consul.Fast.Gossip.Core.Serf;

/// <summary>
/// A buffer of recent user events with one slot per Lamport time, used to detect duplicates and to send events to joining nodes.
/// </summary>
internal sealed class EventBuffer(int size)
{
    /// <summary>The maximum number of distinct events per Lamport time. Only a misbehaving peer would exceed it.</summary>
    private const int EventsPerTimeMax = 256;

    private Slot?[] _slots = [];

    public ulong Size => (ulong)size;

    /// <summary>Copies and records the event. Returns false if it is a duplicate or its slot is full.</summary>
    public bool TryAdd(in SerfUserEvent message, out BufferedEvent stored)
    {
        if (_slots.Length == 0) _slots = new Slot?[size];
        ref Slot? bucket = ref _slots[message.LTime % Size];
        Slot slot = bucket is { } present && present.LTime == message.LTime ? present : bucket = new Slot(message.LTime);
        stored = default;
        for (int i = 0; i < slot.Count; i++)
        {
            BufferedEvent seen = slot.Events[i];
            if (seen.Name.Span.SequenceEqual(message.Name.Span) && seen.Payload.Span.SequenceEqual(message.Payload.Span)) return false;
        }

        if (slot.Count == EventsPerTimeMax) return false;
        stored = new BufferedEvent(message.Name.ToArray(), message.Payload.ToArray());
        if (slot.Count == slot.Events.Length) Array.Resize(ref slot.Events, slot.Count * 2);
        slot.Events[slot.Count++] = stored;
        return true;
    }

    /// <summary>Copies the occupied slots and returns their count. Stored events are never modified, so the copy stays valid.</summary>
    public int CopyTo(ref BufferedEvents[] destination)
    {
        int count = 0;
        foreach (Slot? slot in _slots)
        {
            if (slot is null) continue;
            if (count == destination.Length) Array.Resize(ref destination, Math.Max(8, count * 2));
            destination[count++] = new BufferedEvents(slot.LTime, slot.Events.AsMemory(0, slot.Count));
        }

        return count;
    }

    private sealed class Slot(ulong ltime)
    {
        public readonly ulong LTime = ltime;
        public BufferedEvent[] Events = new BufferedEvent[1];
        public int Count;
    }
}
