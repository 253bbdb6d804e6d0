using Consul.Fast.Consensus;
using Consul.Fast.Consensus.Core;

namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>
/// Applies committed entries to a server's FSM in order, immediately or after a delay, like a separate apply loop. A restart creates a new
/// instance.
/// </summary>
internal sealed class SimApply(SimServer server, SimCluster cluster, SimMachine machine)
{
    private readonly Queue<Action> _turns = new();
    private readonly object?[] _result = new object?[1];
    private bool _running;

    /// <summary>The delay between commit and apply.</summary>
    public TimeSpan Lag { get; set; }

    public SimMachine Machine => machine;

    public ulong AppliedIndex { get; private set; }

    /// <summary>The index of the last applied command or barrier. A snapshot ends at this index.</summary>
    public ulong MachineIndex { get; private set; }

    public ulong MachineTerm { get; private set; }

    public ConfigurationPoint Configuration { get; private set; } = ConfigurationPoint.None;

    public void SetPosition(ulong index, ulong term, ConfigurationPoint configuration)
    {
        AppliedIndex = index;
        MachineIndex = index;
        MachineTerm = term;
        Configuration = configuration;
    }

    /// <summary>Replaces the state and returns the previous state for rollback.</summary>
    public EarlierState Restore(byte[] state, ulong index, ulong term, ConfigurationPoint configuration)
    {
        EarlierState before = new(machine.Capture(), AppliedIndex, MachineIndex, MachineTerm, Configuration);
        using MemoryStream stream = new(state);
        machine.Replace(machine.Read(stream));
        SetPosition(index, term, configuration);
        return before;
    }

    public void Revert(EarlierState before)
    {
        machine.Replace(before.State);
        (AppliedIndex, MachineIndex, MachineTerm, Configuration) =
            (before.AppliedIndex, before.MachineIndex, before.MachineTerm, before.Configuration);
    }

    /// <param name="waiter">Gets the command's result.</param>
    public void Enqueue(ulong index, LogEntry? entry, Action<bool>? waiter) => RunInTurn(() => Apply(index, entry, waiter));

    /// <summary>Runs an action after all previously enqueued work.</summary>
    public void RunInTurn(Action turn)
    {
        _turns.Enqueue(turn);
        if (_running) return;
        _running = true;
        if (Lag == TimeSpan.Zero) RunTurns();
        else server.After(Lag, RunTurns);
    }

    private void RunTurns()
    {
        while (_turns.TryDequeue(out Action? turn)) turn();
        _running = false;
    }

    private void Apply(ulong index, LogEntry? cached, Action<bool>? waiter)
    {
        LogEntry? entry = cached;
        if (entry is null && !server.Disk.TryRead(index, out entry))
        {
            throw new InvariantException($"{server.Id} cannot read committed entry {index}");
        }

        if (cluster.IsChecked) cluster.Ledger.OnApply(server, entry);
        if (entry.Type is EntryType.Command or EntryType.Barrier)
        {
            MachineIndex = index;
            MachineTerm = entry.Term;
        }

        _result[0] = true;
        if (entry.Type == EntryType.Command) machine.Apply([entry], _result);
        else if (ConfigurationCodec.TryDecode(entry, out ClusterConfiguration decoded)) Configuration = new(decoded, index);
        AppliedIndex = index;
        if (cluster.IsChecked) cluster.Ledger.OnState(server);
        waiter?.Invoke((bool)_result[0]!);
    }
}

/// <summary>A saved state for rolling back a restore.</summary>
internal sealed record EarlierState(
    IStateCapture State, ulong AppliedIndex, ulong MachineIndex, ulong MachineTerm, ConfigurationPoint Configuration);
