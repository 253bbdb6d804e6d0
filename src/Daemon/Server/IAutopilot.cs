using Consul.Fast.Consensus.Autopilot;

namespace Consul.Fast.Daemon.Server;

/// <summary>The autopilot operations that the operator endpoints use. Thread safe.</summary>
internal interface IAutopilot
{
    /// <summary>The latest autopilot state; <see cref="AutopilotState.None"/> if this server is not the leader.</summary>
    AutopilotState State { get; }

    /// <summary>Removes a server from the Raft configuration. Removing an absent server is not an error.</summary>
    /// <returns>Null on success, otherwise the error.</returns>
    ValueTask<string?> RemoveServerAsync(string serverId);
}
