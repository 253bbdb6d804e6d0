using Consul.Fast.Consensus.Autopilot;
using Consul.Fast.Daemon.Server;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>Returns the state set by the test and records the servers that it is asked to remove.</summary>
internal sealed class FakeAutopilot : IAutopilot
{
    public AutopilotState State { get; set; } = AutopilotState.None;

    public List<string> Removed { get; } = [];

    /// <summary>The error to fail removals with, or null to accept them.</summary>
    public string? Rejection { get; set; }

    public ValueTask<string?> RemoveServerAsync(string serverId)
    {
        if (Rejection is null) Removed.Add(serverId);
        return new(Rejection);
    }
}
