namespace Consul.Fast.Daemon.Server.Subscriptions;

/// <summary>
/// A bounded buffer of a service's latest encoded events, numbered from 0. A subscriber that falls behind the buffer must resubscribe, so
/// slow subscribers cannot increase memory use. Not thread safe.
/// </summary>
internal sealed class RecentEvents
{
    /// <summary>The maximum number of events that a subscriber can lag behind during a burst of changes.</summary>
    public const int CountMax = 256;

    /// <summary>
    /// The buffer's size limit. The newest event is retained regardless of size, so that it reaches the waiting subscribers.
    /// </summary>
    public const int BytesMax = 1024 * 1024;

    private readonly List<byte[]> _events = [];
    private long _bytes;

    /// <summary>The sequence number of the next event.</summary>
    public long Next { get; private set; }

    private long First => Next - _events.Count;

    public void Add(byte[] message)
    {
        _events.Add(message);
        _bytes += message.Length;
        Next++;
        while (_events.Count > CountMax || (_bytes > BytesMax && _events.Count > 1))
        {
            _bytes -= _events[0].Length;
            _events.RemoveAt(0);
        }
    }

    /// <summary>Returns the event with this sequence number, or null if it has been evicted.</summary>
    public byte[]? Find(long number) => number < First ? null : _events[(int)(number - First)];

    /// <summary>Discards the buffered events once no subscriber needs them.</summary>
    public void Clear()
    {
        _events.Clear();
        _bytes = 0;
    }
}
