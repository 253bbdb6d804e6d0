using Consul.Fast.Consensus;

namespace Consul.Fast.Daemon.Server;

/// <summary>Reduces the two ways in which a proposal can fail to a single error message.</summary>
internal static class ProposalError
{
    /// <summary>Returns the error from Raft or from the state machine, or null on success.</summary>
    public static string? Describe(in ProposalResult result) => result.Error ?? (result.Value as ApplyError)?.Message;
}
