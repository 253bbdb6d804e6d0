using Consul.Fast.Gossip.Core.Messages;

namespace Consul.Fast.Gossip.Core.Serf;

internal enum FireResult
{
    Fired,

    /// <summary>The name plus payload exceeds the size limit.</summary>
    TooLarge,

    /// <summary>The encoded message exceeds the size limit.</summary>
    EncodedTooLarge,
}

internal sealed partial class SerfCore
{
    /// <summary>Broadcasts a user event, which this node receives too.</summary>
    /// <param name="ltime">The event's Lamport time, if it was fired.</param>
    public FireResult FireEvent(ReadOnlyMemory<byte> name, ReadOnlyMemory<byte> payload, bool canCoalesce, out ulong ltime)
    {
        ltime = 0;
        if (name.Length + payload.Length > _context.Serf.UserEventBytesMax) return FireResult.TooLarge;
        SerfUserEvent message = new(_eventClock.Time, name, payload, canCoalesce);
        _context.Scratch.ResetWrittenCount();
        _context.Codec.Encode(message, _context.Scratch);
        if (_context.Scratch.WrittenCount > _context.Serf.UserEventBytesMax) return FireResult.EncodedTooLarge;
        byte[] raw = _context.Scratch.WrittenSpan.ToArray();
        ltime = message.LTime;
        _eventClock.Increment();
        Apply(message);
        _outbox.Announce(_outbox.Events, raw);
        return FireResult.Fired;
    }

    /// <param name="raw">The message as received, which is rebroadcast if it is new.</param>
    public void OnUserEvent(in SerfUserEvent message, ReadOnlyMemory<byte> raw)
    {
        if (Apply(message)) _outbox.Announce(_outbox.Events, raw.ToArray());
    }

    /// <returns>True if the event is new.</returns>
    private bool Apply(in SerfUserEvent message)
    {
        _eventClock.Witness(message.LTime);
        if (message.LTime < _eventMinTime || IsTooOld(message.LTime, _eventClock.Time, _events.Size)) return false;
        if (!_events.TryAdd(message, out BufferedEvent stored)) return false;
        _context.Output.UserEvent(new SerfUserEvent(message.LTime, stored.Name, stored.Payload, message.CC));
        return true;
    }

    private static bool IsTooOld(ulong ltime, ulong now, ulong window) => now > window && ltime < now - window;
}
