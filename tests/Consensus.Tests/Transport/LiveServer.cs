using System.Net;
using Consul.Fast.Consensus.Node;
using Consul.Fast.Consensus.Tests.Fakes;
using Consul.Fast.Consensus.Transport;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Log;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Consensus.Tests.Transport;

/// <summary>A Raft server on a real port, which uses the clock of its timers. Its stores outlive it.</summary>
internal sealed class LiveServer : IAsyncDisposable
{
    private readonly TimerWheel _timers;
    private readonly ILogger _logger;
    private readonly RaftPort _port;
    private readonly RaftTimings _timings;

    /// <param name="port">The port of a previous server, or 0 for any free port.</param>
    public LiveServer(
        string id, TimerWheel timers, Func<string, string?>? getAddress = null,
        MemoryRaftLog? log = null, FakeSnapshotStore? snapshots = null, int port = 0, ILogger? logger = null,
        RaftTimings? timings = null, IPAddress? ip = null, TlsSource? tls = null)
    {
        _timings = timings ?? RaftTimings.ForMultiplier(1);
        Id = id;
        _timers = timers;
        _logger = logger ?? NullLogger.Instance;
        Log = log ?? new MemoryRaftLog();
        Snapshots = snapshots ?? new FakeSnapshotStore();
        _port = new RaftPort(timers, port: port, tls: tls, ip: ip);
        Transport = new RaftTransport(new RaftTransportSettings
        {
            Log = Log,
            Snapshots = Snapshots,
            Dialer = new TcpDialer(tls),
            Datacenter = "dc1",
            GetAddress = getAddress ?? (static _ => null),
            Timers = timers,
            Logger = _logger,
            Timeout = TimeSpan.FromSeconds(2),
        });
        _port.Serve = connection => Transport.ServeAsync(connection);
        Node = new RaftNode(Options, Log, Snapshots, Machine, timers, timers.Time, _logger, Transport);
    }

    public string Id { get; }

    public MemoryRaftLog Log { get; }

    public FakeSnapshotStore Snapshots { get; }

    public FakeMachine Machine { get; } = new();

    public RaftTransport Transport { get; }

    public RaftNode Node { get; }

    public RaftPort Port => _port;

    public RaftServer Server => new(Suffrage.Voter, Id, _port.Address);

    public bool IsLeader => Node.Status.Role == RaftRole.Leader;

    private RaftOptions Options => new()
    {
        ServerId = Id,
        ServerAddress = _port.Address,
        Timings = _timings,
        StopTimeout = TimeSpan.FromMilliseconds(200),
        Seed = Id[0],
        Snapshots = new SnapshotPolicy(TimeSpan.FromHours(1), 1_000_000, 4),
    };

    public async ValueTask DisposeAsync()
    {
        await Transport.DisposeAsync();
        await Node.DisposeAsync();
        await _port.DisposeAsync();
    }
}
