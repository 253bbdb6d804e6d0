namespace Consul.Fast.Daemon.Telemetry.Load.Core;

/// <summary>What limits a cluster. A kind can cause the symptoms of later kinds.</summary>
internal enum BottleneckKind
{
    Memory,
    Cpu,

    /// <summary>One thread is always busy, while other cores are idle.</summary>
    Thread,
    Disk,

    /// <summary>Most syncs are fast, but some take very long.</summary>
    DiskStall,
    Network,

    /// <summary>A follower acknowledges entries late, and no figure shows why.</summary>
    Follower,

    /// <summary>A configured limit rejects requests or connections.</summary>
    Limit,
}

/// <param name="Cause">A sentence without the initial capital and the full stop.</param>
/// <param name="Remedy">A sentence without the full stop.</param>
internal sealed record Bottleneck(BottleneckKind Kind, string Cause, string Remedy)
{
    /// <summary>Whether the cause only delays requests, and so little that a cluster may live with it, as with distant voters.</summary>
    public bool IsMinor { get; init; }

    /// <summary>Whether the cause must not fail the scripts that wait for <c>doctor</c>, however much it slows requests.</summary>
    public bool IsAdvisory { get; init; }

    public string Message => $"{Cause}. {Remedy}";
}

/// <summary>One server of a datacenter.</summary>
/// <param name="Load">Null if the figures are unknown: the server is unreachable, or runs Consul or Consul.Fast 0.3.0.</param>
internal sealed record ServerFigures(string Id, string Name, bool IsVoter, ServerLoad? Load);
