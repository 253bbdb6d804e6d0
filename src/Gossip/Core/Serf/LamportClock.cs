namespace Consul.Fast.Gossip.Core.Serf;

/// <summary>A Lamport clock, which starts at 1 and advances past every time that it witnesses.</summary>
internal struct LamportClock()
{
    /// <summary>The time for the next local message.</summary>
    public ulong Time { get; private set; } = 1;

    public ulong Increment() => ++Time;

    /// <summary>Witnesses another node's time. The maximum value is ignored, because the clock could not advance past it.</summary>
    public void Witness(ulong seen)
    {
        if (seen >= Time && seen != ulong.MaxValue) Time = seen + 1;
    }
}
