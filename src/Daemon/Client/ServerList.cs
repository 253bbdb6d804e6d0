using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Daemon.Client.Core;
using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Client;

/// <summary>
/// The servers of the agent's datacenter. Passes the senders' reports to <see cref="LocalRoute"/>, and publishes the order that it
/// computes. Stale reads start at the selected read replica, and other RPCs use a replica only if no voter is known. Thread safe; the
/// order is read without a lock.
/// </summary>
internal sealed class ServerList
{
    private readonly Lock _gate = new();
    private readonly LocalRoute _route = new(TimeSpan.Zero, Random.Shared.Next);
    private readonly string _node;
    private readonly TimeProvider _time;
    private readonly long _start;
    private volatile ServerOrder _order = ServerOrder.Empty;
    private RpcServerAddress? _leader;

    /// <param name="node">This client's node name.</param>
    public ServerList(string node, TimeProvider time) => (_node, _time, _start) = (node, time, time.GetTimestamp());

    /// <summary>Raised when subscriptions may have to move to <see cref="StaleHead"/>. A failed RPC alone does not raise it.</summary>
    public event Action? Changed;

    /// <summary>Raised after each report that may make a probe due.</summary>
    public event Action? Reported;

    /// <summary>The number of known servers, including read replicas.</summary>
    public int Count => _order.Count;

    /// <summary>The preferred server, or null if none is known.</summary>
    public RpcServerAddress? Head => _order.All is [var head, ..] ? head : null;

    /// <summary>The preferred server for stale reads and subscriptions, or null if none is known.</summary>
    public RpcServerAddress? StaleHead => _order.ForStaleReads is [var head, ..] ? head : null;

    /// <summary>All voters, with the preferred server first; the read replicas if no voter is known.</summary>
    public IReadOnlyList<RpcServerAddress> All => _order.All;

    /// <summary>The selected read replica, if there is one, followed by <see cref="All"/>.</summary>
    public IReadOnlyList<RpcServerAddress> ForStaleReads => _order.ForStaleReads;

    /// <summary>The selected read replica, or null.</summary>
    public RpcServerAddress? Replica => _order.Replica;

    public bool HasReplicas => _order.HasReplicas;

    /// <summary>The leader that <see cref="LeaderShortcut"/> found last, or null. It may have lost leadership since.</summary>
    public RpcServerAddress? Leader
    {
        get => Volatile.Read(ref _leader);
        set => Volatile.Write(ref _leader, value);
    }

    /// <summary>The server that the agent's subscriptions last connected to; null if none has, or it was replaced since.</summary>
    public RpcServerAddress? Subscribed { get; set; }

    public BlockingReads BlockingReads { get; } = new();

    private TimeSpan Now => _time.GetElapsedTime(_start);

    /// <summary>Returns whether new RPCs are sent to a server.</summary>
    public bool IsInUse(RpcServerAddress server) => Head == server || Leader == server || Replica == server;

    public bool Contains(string node)
    {
        lock (_gate) return _route.Contains(node);
    }

    /// <inheritdoc cref="LocalRoute.HasBetter(RpcServerAddress)"/>
    public bool HasBetter(RpcServerAddress server)
    {
        lock (_gate) return _route.HasBetter(server);
    }

    /// <summary>
    /// Appends a server, or replaces the entry with the same node name. Each client ranks the read replicas by a hash of both node names,
    /// which spreads the clients evenly and moves few of them when a replica joins or leaves.
    /// </summary>
    public void Add(RpcServerAddress server, bool isReadReplica = false)
    {
        ulong rank = isReadReplica
            ? BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes($"{_node}/{server.Node}"))) : 0;
        Update(route => route.Put(server, isReadReplica, rank));
        Changed?.Invoke();
    }

    /// <summary>Removes a server that left or failed.</summary>
    public void Remove(string node)
    {
        Update(route => route.Remove(node));
        Changed?.Invoke();
    }

    /// <inheritdoc cref="LocalRoute.Fail"/>
    public void ReportFailure(RpcServerAddress server)
    {
        ForgetLeader(server);
        Update(route => route.Fail(server));
    }

    /// <inheritdoc cref="LocalRoute.Overtake"/>
    public void ReportOvertaken(RpcServerAddress server)
    {
        ForgetLeader(server);
        Update(route => route.Overtake(server, Now));
        Changed?.Invoke();
    }

    /// <inheritdoc cref="LocalRoute.MarkSilent"/>
    public void ReportSilence(RpcServerAddress server)
    {
        ForgetLeader(server);
        if (Update(route => route.MarkSilent(server, Now))) Changed?.Invoke();
    }

    /// <summary>Has a server probed soon, after a late reply or one that shows lag.</summary>
    public void RequestProbe(RpcServerAddress server)
    {
        bool isDueSooner;
        lock (_gate) isDueSooner = _route.RequestProbe(server);
        if (isDueSooner) Reported?.Invoke();
    }

    /// <summary>Returns the servers to probe now, and the time until the next probe.</summary>
    /// <inheritdoc cref="LocalRoute.StartProbes" path="/param"/>
    public (RpcServerAddress[] Started, TimeSpan Delay) StartProbes(IReadOnlyCollection<RpcServerAddress> inUse, int nodes)
    {
        lock (_gate)
        {
            TimeSpan now = Now;
            (RpcServerAddress[] started, TimeSpan nextAt) = _route.StartProbes(inUse, nodes, now);
            return (started, nextAt > now ? nextAt - now : TimeSpan.Zero);
        }
    }

    /// <inheritdoc cref="LocalRoute.EndProbe"/>
    public void EndProbe(RpcServerAddress address, TimeSpan? lag)
    {
        bool hasMoved = Update(route => route.EndProbe(address, lag));
        if (hasMoved || (Subscribed is { } subscribed && HasBetter(subscribed))) Changed?.Invoke();
    }

    private void ForgetLeader(RpcServerAddress server)
    {
        if (Leader == server) Leader = null;
    }

    /// <returns>Whether <see cref="StaleHead"/> has changed.</returns>
    private bool Update(Action<LocalRoute> change)
    {
        bool hasMoved;
        lock (_gate)
        {
            RpcServerAddress? before = StaleHead;
            change(_route);
            _order = _route.Order;
            hasMoved = StaleHead != before;
        }

        Reported?.Invoke();
        return hasMoved;
    }
}
