using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>The server that has applied every committed token.</summary>
internal enum TokenAuthority
{
    None,
    Local,
    Leader,
}

/// <summary>Finds the server that can confirm that a token does not exist. Thread safe.</summary>
internal sealed class TokenAuthorityFinder
{
    private readonly ServerDependencies _agent;
    private readonly ServerRaft _raft;
    private readonly ServerReadiness _readiness;
    private readonly ChangeSignal _changes;

    public TokenAuthorityFinder(ServerDependencies agent, ServerRaft raft, ServerReadiness readiness)
    {
        (_agent, _raft, _readiness, _changes) = (agent, raft, readiness, new ChangeSignal(agent.Timers));
        readiness.Changed += _changes.Raise;
        raft.Node.LeaderChanged += _changes.Raise;
    }

    /// <summary>Waits while this server is establishing leadership, in which it applies its log and creates the initial tokens.</summary>
    public async ValueTask<TokenAuthority> FindAsync()
    {
        var held = new HoldTimer(_agent.Config.Server.RpcHoldTimeout, _agent.Time);
        while (true)
        {
            ulong seen = _changes.Version;
            RaftStatus status = _raft.Node.Status;
            if (status.Role != RaftRole.Leader) return status.LeaderAddress.Length > 0 ? TokenAuthority.Leader : TokenAuthority.None;
            if (_readiness.IsEstablished) return TokenAuthority.Local;
            if (held.IsOver) return TokenAuthority.None;
            await _changes.WaitAsync(seen, held.Left, CancellationToken.None);
        }
    }
}
