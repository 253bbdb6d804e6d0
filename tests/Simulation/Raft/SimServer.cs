using Consul.Fast.Consensus;
using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Node;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Simulation.Tests.Raft;

/// <summary>A simulated server: a real Raft core, driven as in production, with a simulated disk, clock, network and FSM.</summary>
internal sealed partial class SimServer
{
    private readonly SimCluster _cluster;
    private readonly SimWriter _writer;
    private readonly RaftOutput _output = new();
    private readonly Backlog _backlog;
    private TimeSpan? _armed;
    private TimeSpan _pausedUntil;
    private int _moves;

    public SimServer(SimCluster cluster, int number)
    {
        _cluster = cluster;
        Number = number;
        Id = $"s{number}";
        Address = $"{Id}:8300";
        Clock = new SimClock(cluster.Time);
        _backlog = new Backlog(cluster.Random);
        _writer = new SimWriter(Disk, cluster.Time, cluster.DiskRandom, OnSettled);
    }

    public int Number { get; }

    public string Id { get; }

    /// <summary>The server's current address. No two servers have one address at the same time.</summary>
    public string Address { get; private set; }

    /// <summary>Whether the server acts like Consul: it neither sends nor handles pre-votes, and knows no unproven votes.</summary>
    public bool IsForeign => _cluster.Shape.IsMixed && Number % 2 == 1;

    public SimDisk Disk { get; } = new();

    public SimWriter Writer => _writer;

    public SimClock Clock { get; }

    /// <summary>The apply loop, replaced on each start. Not valid while the server is down.</summary>
    public SimApply Applier { get; private set; } = null!;

    public SimMachine Machine => Applier.Machine;

    /// <summary>The Raft core; null while the server is down.</summary>
    public RaftCore Core { get; private set; } = null!;

    public bool IsUp => Core is not null;

    /// <summary>True if the process is down but its host is up, so connections are refused immediately.</summary>
    public bool RejectsQuickly { get; private set; }

    public bool IsPaused => _cluster.Time.Now < _pausedUntil;

    /// <summary>Whether the server declines leadership, which lasts until its process ends.</summary>
    public bool IsStopping { get; private set; }

    public bool IsLeader => IsUp && Core.Role == RaftRole.Leader;

    /// <summary>Incremented on each start and crash, so that work from before a restart is discarded.</summary>
    public int Life { get; private set; }

    public ulong AppliedIndex => Applier.AppliedIndex;

    public TimeSpan ApplyLag { get; set; }

    /// <summary>The time of the last start.</summary>
    public TimeSpan StartedAt { get; private set; }

    /// <summary>
    /// Whether a message sent before the last restart was delivered after it, which cannot happen over a real connection.
    /// </summary>
    public bool HearsPast { get; set; }

    /// <summary>The time of the last <see cref="Wipe"/>.</summary>
    public TimeSpan WipedAt { get; private set; }

    /// <summary>The state that the invariant checks keep for this server.</summary>
    public ServerRecord Record { get; } = new();

    /// <summary>Returns a one-line summary for failure messages.</summary>
    public override string ToString()
    {
        if (!IsUp) return $"{Id} down, disk {Disk.FirstIndex}-{Disk.LastIndex} snapshot {Disk.SnapshotIndex} {Disk.HardState}";
        string members = string.Join(',', Core.Latest.Configuration.Servers.Select(s => s.Suffrage == Suffrage.Voter ? s.Id : $"({s.Id})"));
        return $"{Id} {Core.Role} term {Core.Term} leader '{Core.Leader}' log {Core.FirstIndex}-{Core.LastIndex}/{Core.LastTerm} " +
            $"durable {Core.DurableIndex} commit {Core.CommitIndex} applied {AppliedIndex} " +
            $"snapshot {Core.SnapshotIndex}/{Core.SnapshotTerm} members {members}@{Core.Latest.Index} committed @{Core.Committed.Index} " +
            $"at {Address}" + (IsPaused ? " paused" : "") + (IsStopping ? " stopping" : "");
    }

    public void Start()
    {
        Life++;
        SimMachine machine = new();
        RecoveredState state = new Recovery(Disk, Disk, machine, NullLogger.Instance).Run();
        if (IsForeign) state = state with { HardState = state.HardState with { IsUnproven = false } };
        // The wall clock only timestamps entries, so a jump between restarts must be harmless.
        DateTime epoch = DateTime.UnixEpoch.AddSeconds(_cluster.Random.Below(1_000_000_000));
        RaftCoreSettings settings = new(Id, Address, _cluster.Shape.Timings, MaxAppendEntries: 4, _cluster.Random.NextUInt64(), epoch);
        Clock.Restart(TimeSpan.FromMilliseconds(_cluster.Random.Below(100_000)));
        _output.Clear();
        Core = new RaftCore(settings, state, _output);
        Applier = new SimApply(this, _cluster, machine) { Lag = ApplyLag };
        Applier.SetPosition(state.SnapshotIndex, state.SnapshotTerm, state.SnapshotConfiguration);
        StartedAt = _cluster.Time.Now;
        HearsPast = false;
        _cluster.Ledger.OnStart(this);
        Record.OnStart(this);
        _cluster.Gossip.OnStart(this);
        _armed = null;
        Core.Start(Clock.Now);
        Pump();
    }

    /// <param name="rejectsQuickly">True if only the process crashed and its host is still up.</param>
    public void Crash(bool rejectsQuickly)
    {
        Life++;
        RejectsQuickly = rejectsQuickly;
        IsStopping = false;
        _pausedUntil = default;
        _backlog.Clear();
        ForgetRequests();
        ForgetTurns();
        _restore = null;
        _writer.Crash();
        Core = null!;
    }

    /// <summary>Pauses the server for a while, queuing all input.</summary>
    public void Pause(TimeSpan duration)
    {
        if (!IsUp || IsPaused) return;
        int life = Life;
        _pausedUntil = _cluster.Time.Now + duration;
        _cluster.Time.After(duration, () =>
        {
            if (life == Life) Resume();
        });
    }

    public void Resume()
    {
        _pausedUntil = default;
        int life = Life;
        _backlog.Open();
        while (life == Life && !IsPaused && _backlog.TryTake(out Action? next)) next();
    }

    /// <summary>Assigns a new address, keeping the server ID. Call while the server is down.</summary>
    public void Move() => Address = $"{Id}:{8300 + ++_moves}";

    /// <summary>Assigns an address that may have been another server's. Call while the server is down.</summary>
    public void MoveTo(string address) => Address = address;

    /// <summary>Replaces the contents of the disk, keeping the server ID. Call while the server is down.</summary>
    public void ReplaceDisk(DiskImage image)
    {
        Record.OnDiskLost(Disk.LastEntry.Index);
        _cluster.Checks.OnDiskLost(this);
        Disk.Load(image);
    }

    /// <summary>Empties the disk, keeping the server ID. Call while the server is down.</summary>
    public void Wipe()
    {
        WipedAt = _cluster.Time.Now;
        ReplaceDisk(DiskImage.Empty);
    }

    /// <summary>Prepares a planned stop: the server declines leadership, and transfers it if it is the leader.</summary>
    public void BeginStop() => Step((core, now) =>
    {
        IsStopping = true;
        core.DeclineLeadership();
        if (!_restoring) core.TransferLeadership(now, null);
    });

    /// <summary>Passes an input to the core and processes the resulting output.</summary>
    public void Step(Action<RaftCore, TimeSpan> input) => Receive(() =>
    {
        input(Core, Clock.Now);
        Pump();
    });

    /// <summary>Runs an action on this server after a delay, unless the server crashes first.</summary>
    public void After(TimeSpan delay, Action action)
    {
        int life = Life;
        _cluster.Time.After(delay, () =>
        {
            if (life == Life) Do(action);
        });
    }

    private void Do(Action action)
    {
        if (!IsUp) return;
        if (IsPaused) _backlog.Keep(action);
        else action();
    }

    /// <summary>Handles an incoming message, or queues it while the server is paused.</summary>
    private void Receive(Action action)
    {
        if (!IsUp) return;
        if (IsPaused) _backlog.KeepMessage(action);
        else action();
    }

    private void Pump()
    {
        Core.Flush(Clock.Now);
        if (_cluster.IsChecked)
        {
            _cluster.Checks.OnOutput(this, _output);
            _cluster.Ledger.OnStep(this);
        }

        foreach (RaftRole role in _output.Roles) OnRole(role);
        if (_output.WriteId != 0)
        {
            _writer.Enqueue(new Write(
                _output.WriteId, _output.WriteGeneration, _output.ResetLog, _output.HardState, [.. _output.Entries]));
        }

        for (int i = 0; i < _output.Committed.Count; i++)
        {
            ulong index = _output.FirstCommitted + (ulong)i;
            Applier.Enqueue(index, _output.Committed[i], TakeWaiter(index));
        }

        foreach (PeerReply reply in _output.Replies) _cluster.Network.Reply(this, (SimCall)reply.Token, reply.Response);
        foreach (PeerRequest request in _output.Requests) _cluster.Network.Send(this, request);
        SnapshotInstall? install = _output.Install;
        if (_output.CancelInstall) _cancelled = true;
        if (_output.WantSnapshot) After(TimeSpan.Zero, TakeSnapshot);
        _output.Clear();
        if (install is not null) Install(install);
        CompleteVerified();
        ContinueRestore();
        Arm();
    }

    private void OnSettled(Write write, bool success) => Do(() =>
    {
        if (success)
        {
            Core.OnWritten(Clock.Now, write.Id);
        }
        else
        {
            Core.OnWriteFailed(Clock.Now, write.Generation);
            FailProposals(Core.DurableIndex);
            _cluster.Checks.OnWriteFailed(this);
        }

        Pump();
    });

    private void Tick()
    {
        _armed = null;
        Core.OnTick(Clock.Now);
        Pump();
    }

    private void Arm()
    {
        if (Core.NextDeadline is not { } deadline || (_armed is { } armed && armed <= deadline)) return;
        _armed = deadline;
        TimeSpan wait = Clock.Until(deadline);
        int life = Life;
        _cluster.Time.After(wait > TimeSpan.Zero ? wait : TimeSpan.FromMilliseconds(1), () =>
        {
            if (life != Life || _armed != deadline) return;
            if (IsPaused) _backlog.KeepTick(Tick);
            else Tick();
        });
    }
}
