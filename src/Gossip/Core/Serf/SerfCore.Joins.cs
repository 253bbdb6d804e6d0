using Consul.Fast.Gossip.Core.Messages;

namespace Consul.Fast.Gossip.Core.Serf;

/// <summary>An address to join.</summary>
/// <param name="Node">The name of the node at that address, or empty if unknown.</param>
/// <param name="PullsFirst">Whether the local state is sent only after the remote state has been fetched and merged.</param>
internal readonly record struct JoinTarget(GossipAddress Address, ReadOnlyMemory<byte> Node, bool PullsFirst = false);

internal sealed partial class SerfCore
{
    private readonly List<JoinRun> _joins = [];

    /// <summary>Contacts each address in turn, and broadcasts a join intent if at least one responded.</summary>
    public void Join(JoinTarget[] targets, bool ignoreOld, long token)
    {
        if (State != PoolState.Alive || targets.Length == 0)
        {
            _context.Output.Completed(new Completion(CommandKind.Join, token, Succeeded: false, 0));
            return;
        }

        JoinRun run = new(targets, ignoreOld, token);
        _joins.Add(run);
        Advance(run);
    }

    /// <summary>Returns whether the stream belongs to a join that ignores old events.</summary>
    public bool IgnoresOld(long streamToken) => FindJoin(streamToken) is { IgnoreOld: true };

    /// <summary>Handles the end of a push/pull, whether or not it succeeded.</summary>
    public void OnPushPullDone(long streamToken, bool merged)
    {
        if (FindJoin(streamToken) is not { } run) return;
        if (merged && run.IsPullOnly)
        {
            Open(run, isPullOnly: false);
            return;
        }

        if (merged) run.Reached++;
        run.Index++;
        Advance(run);
    }

    private void Advance(JoinRun run)
    {
        if (run.Index < run.Targets.Length)
        {
            Open(run, run.Targets[run.Index].PullsFirst);
            return;
        }

        _joins.Remove(run);
        if (run.Reached > 0 && State == PoolState.Alive) BroadcastJoin(_clock.Time);
        _context.Output.Completed(new Completion(CommandKind.Join, run.Token, run.Reached > 0, run.Reached));
    }

    private void Open(JoinRun run, bool isPullOnly)
    {
        JoinTarget target = run.Targets[run.Index];
        run.IsPullOnly = isPullOnly;
        run.StreamToken = Swim.OpenPushPull(target.Address, target.Node, isJoin: true, run.Token, isPullOnly);
    }

    private JoinRun? FindJoin(long streamToken)
    {
        foreach (JoinRun run in _joins)
        {
            if (run.StreamToken == streamToken) return run;
        }

        return null;
    }

    private sealed class JoinRun(JoinTarget[] targets, bool ignoreOld, long token)
    {
        public JoinTarget[] Targets => targets;

        public bool IgnoreOld => ignoreOld;

        public long Token => token;

        public int Index { get; set; }

        public int Reached { get; set; }

        public long StreamToken { get; set; }

        public bool IsPullOnly { get; set; }
    }
}
