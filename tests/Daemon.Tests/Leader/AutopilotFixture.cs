using System.Net;
using Consul.Fast.Consensus;
using Consul.Fast.Consensus.Autopilot;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Daemon.Telemetry.Metrics;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Leader;

/// <summary>
/// An autopilot fixture with short intervals and a fake cluster. Server <c>1</c> is the leader, and server <c>n</c> has the address
/// <c>10.0.0.n:8300</c>. The clock advances only manually, but the intervals pass in real time.
/// </summary>
internal sealed class AutopilotFixture : IMembership, IAsyncDisposable
{
    private readonly TimerWheel _timers = new();
    private readonly List<string> _requests = [];
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Member> _members = [];
    private readonly List<string> _forced = [];

    public AutopilotFixture(AutopilotConfig? config = null, TimeSpan? reconcileInterval = null)
    {
        Store = new StateStore(new WatchHub(_timers), TimeProvider.System);
        Raft = new ClusterConsensus(Store, GetId(1));
        Pool = new PoolServers(this, Store);
        var commands = new CommandProposer(Raft);
        Policies = new AutopilotPolicies(Store, commands, AutopilotPolicies.Initial(config ?? new AutopilotConfig()), NullLogger.Instance);
        Membership = new ServerMembership(
            Raft, Pool, Policies, static _ => default, ForceLeaveAsync, NullLogger.Instance, NullLogger.Instance);
        Loop = new AutopilotLoop(
            Raft, Pool, Policies, new ServerStatsFetcher(QueryAsync, TimeProvider.System, NullLogger.Instance), Membership,
            new AutopilotIntervals(TimeSpan.FromMilliseconds(20), reconcileInterval ?? TimeSpan.FromMilliseconds(30)),
            new SkewedTime(Time) { Timers = TimeProvider.System }, Metrics, NullLogger.Instance);
        Commands = commands;
        Join(1);
        Raft.Put(Suffrage.Voter, GetId(1), GetAddress(1));
    }

    public FakeTimeProvider Time { get; } = new();

    public MetricsRegistry Metrics { get; } = new(new TelemetryConfig(), "host");

    public StateStore Store { get; }

    public CommandProposer Commands { get; }

    public ClusterConsensus Raft { get; }

    public PoolServers Pool { get; }

    public AutopilotPolicies Policies { get; }

    public ServerMembership Membership { get; }

    public AutopilotLoop Loop { get; }

    /// <summary>Supplies each server's reply to a Raft stats request. If it returns null, the server never replies.</summary>
    public Func<ServerTags, RpcResult<RaftStats>?> Handler { get; set; } = static _ => new RaftStats("10ms", 1, 3);

    /// <summary>The name of the server for each stats request so far.</summary>
    public IReadOnlyList<string> Queried
    {
        get
        {
            lock (_gate) return [.. _requests];
        }
    }

    /// <summary>Members that were forced to leave.</summary>
    public string[] Forced
    {
        get
        {
            lock (_gate) return [.. _forced];
        }
    }

    public Member Local => Members[0];

    public MemberList Members
    {
        get
        {
            lock (_gate) return [.. _members.Values];
        }
    }

    public static string GetId(int number) => $"0000000{number}-1111-2222-3333-444444444444";

    public static string GetAddress(int number) => $"10.0.0.{number}:8300";

    public static Member GetServer(
        int number, MemberStatus status = MemberStatus.Alive, string? name = null, string? ip = null, bool bootstrap = false) => new(
        name ?? $"s{number}",
        IPAddress.Parse(ip ?? $"10.0.0.{number}"),
        8301,
        [
            new("build", "1.10.12:"), new("dc", "dc1"), new("id", GetId(number)), new("port", "8300"), new("raft_vsn", "3"),
            new("role", "consul"), new("vsn", "2"), .. bootstrap ? [new KeyValuePair<string, string>("bootstrap", "1")] : (KeyValuePair<string, string>[])[],
        ],
        status);

    /// <summary>Adds a server to the gossip pool, replacing any member with the same name.</summary>
    public Member Join(int number, MemberStatus status = MemberStatus.Alive) => Join(GetServer(number, status));

    public Member Join(Member member)
    {
        lock (_gate) _members[member.Name] = member;
        return member;
    }

    public void Forget(int number)
    {
        lock (_gate) _members.Remove($"s{number}");
    }

    /// <summary>Adds servers to the gossip pool and to Raft as voters.</summary>
    public void AddVoters(params int[] numbers)
    {
        foreach (int number in numbers)
        {
            Join(number);
            Raft.Put(Suffrage.Voter, GetId(number), GetAddress(number));
        }
    }

    /// <summary>Adds the server the way the leader does when it reconciles an alive member.</summary>
    public ValueTask<string?> AddAsync(Member member)
    {
        Assert.True(ServerTags.TryRead(member, out ServerTags tags));
        return Membership.AddAsync(member, tags);
    }

    public async Task StartAsync() => Assert.Null(await Loop.StartAsync(CancellationToken.None));

    /// <summary>Waits for an autopilot state update that started after this call.</summary>
    public async Task UpdateHealthAsync()
    {
        for (int i = 0; i < 2; i++)
        {
            AutopilotState before = Loop.State;
            await Until.True(() => !ReferenceEquals(Loop.State, before));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Loop.StopAsync();
        Membership.Dispose();
        _timers.Dispose();
    }

    private async ValueTask<RpcResult<RaftStats>> QueryAsync(ServerTags server, CancellationToken cancellation)
    {
        lock (_gate) _requests.Add(server.Name);
        if (Handler(server) is { } result) return result;
        await Task.Delay(Timeout.Infinite, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return RpcResult<RaftStats>.Fail(RpcErrors.Canceled);
    }

    /// <summary>Simulates the pool's force-leave by marking the member as left.</summary>
    private Task<string?> ForceLeaveAsync(string name)
    {
        lock (_gate)
        {
            _forced.Add(name);
            _members[name] = _members[name] with { Status = MemberStatus.Left };
        }

        return Task.FromResult<string?>(null);
    }
}
