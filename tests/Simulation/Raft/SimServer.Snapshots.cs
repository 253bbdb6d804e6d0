using Consul.Fast.Consensus.Core;

namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>
/// Takes snapshots and installs snapshots from the leader. Operations that read or replace the whole state run one at a time.
/// </summary>
internal sealed partial class SimServer
{
    private const ulong TrailingLogs = 8;

    private readonly Queue<Action> _waiting = new();
    private bool _turnTaken;
    private bool _cancelled;

    /// <summary>True during a restore, while the state is ahead of the core's commit index.</summary>
    public bool IsReplacingState { get; private set; }

    /// <summary>Takes a snapshot of the current state and persists it after a delay.</summary>
    public void TakeSnapshot() => Do(() => EnterTurn(() => Applier.RunInTurn(() =>
    {
        (ulong index, ulong term, ConfigurationPoint configuration) = (Applier.MachineIndex, Applier.MachineTerm, Applier.Configuration);
        if (index <= Core.SnapshotIndex || configuration.Index > index)
        {
            LeaveTurn();
            return;
        }

        // Entries after the last command do not change the state, so this is the state at the FSM's index.
        byte[] state = Machine.Save();
        After(_cluster.DiskRandom.Spread(TimeSpan.FromMilliseconds(20)), () => StoreSnapshot(index, term, configuration, state));
    })));

    private void StoreSnapshot(ulong index, ulong term, ConfigurationPoint configuration, byte[] state)
    {
        if (!_writer.Faulty)
        {
            Disk.StoreSnapshot(index, term, configuration.Configuration, configuration.Index, state);
            ulong keepFrom = Core.GetFirstRetained(Clock.Now, index, state.Length, TrailingLogs);
            if (keepFrom > Core.FirstIndex) _writer.TruncateHead(keepFrom - 1);
            Core.OnSnapshotTaken(index, term, configuration, keepFrom);
            Pump();
        }

        LeaveTurn();
    }

    /// <summary>
    /// Installs the leader's snapshot on a follower: restores it while it streams in, persists it at the end, and rolls back on failure.
    /// </summary>
    private void Install(SnapshotInstall install)
    {
        _cancelled = false;
        EnterTurn(() => After(Disturbance(30), () =>
        {
            bool arrived = ((SimCall)install.Token).SnapshotState is not null && _cluster.DiskRandom.Below(8) > 0;
            if (_cancelled || !arrived) EndInstall(install, false);
            else Applier.RunInTurn(() => Restore(install));
        }));
    }

    private void Restore(SnapshotInstall install)
    {
        InstallSnapshotRequest request = install.Request;
        byte[] state = ((SimCall)install.Token).SnapshotState!;
        _cluster.Checks.OnRestore(this, request.LastLogIndex);
        EarlierState before = Applier.Restore(state, request.LastLogIndex, request.LastLogTerm, request.Configuration);
        IsReplacingState = true;
        After(Disturbance(5), () =>
        {
            if (_cancelled || _writer.Faulty)
            {
                Applier.Revert(before);
                EndInstall(install, false);
                return;
            }

            Disk.ReplaceSnapshots(request.LastLogIndex, request.LastLogTerm, request.Configuration, state);
            // Notify the core after a delay. Nothing it does in the meantime may affect correctness.
            After(TimeSpan.FromMicroseconds(_cluster.DiskRandom.Below(3000)), () => EndInstall(install, true));
        });
    }

    private void EndInstall(SnapshotInstall install, bool success)
    {
        IsReplacingState = false;
        Core.OnSnapshotInstalled(Clock.Now, install, success);
        Pump();
        LeaveTurn();
    }

    private void EnterTurn(Action turn)
    {
        if (_turnTaken)
        {
            _waiting.Enqueue(turn);
            return;
        }

        _turnTaken = true;
        turn();
    }

    private void LeaveTurn()
    {
        _turnTaken = false;
        if (_waiting.TryDequeue(out Action? next)) EnterTurn(next);
    }

    private void ForgetTurns()
    {
        _waiting.Clear();
        _turnTaken = false;
        IsReplacingState = false;
        _restoring = false;
    }

    private TimeSpan Disturbance(int milliseconds) =>
        _cluster.DiskRandom.Spread(TimeSpan.FromMilliseconds(_cluster.DiskRandom.Below(4) == 0 ? 40 * milliseconds : milliseconds));
}
