using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

/// <summary>Autopilot configuration queries.</summary>
public sealed partial class ClusterState
{
    /// <summary>The autopilot configuration; null until a leader has stored one.</summary>
    public AutopilotConfiguration? Autopilot => Tables.Autopilot;
}
