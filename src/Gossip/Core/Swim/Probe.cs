namespace Consul.Fast.Gossip.Core.Swim;

internal enum ProbeStage : byte
{
    /// <summary>No probe is running.</summary>
    Idle,

    /// <summary>Waiting for the direct ack.</summary>
    Direct,

    /// <summary>Waiting for the indirect probes and the TCP fallback ping.</summary>
    Indirect,
}

/// <summary>The state of the current probe. Only one probe runs at a time.</summary>
internal struct Probe
{
    public ProbeStage Stage;

    public uint SeqNo;

    public int Slot;

    /// <summary>The target's name array, which distinguishes the target from a later occupant of its slot.</summary>
    public byte[] Name;

    /// <summary>The incarnation to suspect if no ack arrives.</summary>
    public uint Incarnation;

    public TimeSpan SentAt;

    /// <summary>The deadline for the direct ack.</summary>
    public TimeSpan DirectUntil;

    /// <summary>The deadline for the whole probe.</summary>
    public TimeSpan Deadline;

    public int NacksExpected;

    public int NacksReceived;

    public bool HasStreamAck;

    public int Timer;
}
