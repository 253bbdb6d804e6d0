using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Server.Peering.Core;
using Consul.Fast.Daemon.Server.Peering.Wire;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Tests.Server.Peering;

/// <summary>
/// Two clusters and the stream between them. A seed chooses the writes, the faults, and the order of every step that a driver would take.
/// Few names are used, so that services often share and exchange nodes, node IDs and service IDs.
/// </summary>
internal sealed class StreamSimulation : IDisposable
{
    private static readonly string[] s_services = ["web", "Web", "db", "api", "secret", "db-sidecar-proxy"];
    private static readonly string[] s_statuses = [CheckStatus.Passing, CheckStatus.Warning, CheckStatus.Critical];

    private readonly Random _random;
    private readonly Side _acceptor;
    private readonly Side _dialer;
    private TimeSpan _now;

    public StreamSimulation(int seed)
    {
        _random = new Random(seed);
        // A low rate makes the importer merge changes.
        var limits = new PeeringLimits { ImportRate = _random.Next(2) == 0 ? 5 : 10_000 };
        (_acceptor, _dialer) = (new Side(new CoreCluster("east"), "west", limits), new Side(new CoreCluster("west", root: 1), "east", limits));
        _dialer.Cluster.AddPeering("east", _acceptor.Cluster.AddPeering("west").Id);
        Connect();
    }

    /// <summary>The number of commands that both importers have applied.</summary>
    public int Writes => _acceptor.Cluster.Imports.Count + _dialer.Cluster.Imports.Count;

    public void RunWithFailures(int steps)
    {
        for (int step = 0; step < steps; step++)
        {
            (Side side, Side other) = _random.Next(2) == 0 ? (_acceptor, _dialer) : (_dialer, _acceptor);
            switch (_random.Next(100))
            {
                case < 25: Write(side); break;
                case < 40: side.Session?.Observe(side.Cluster.State); side.NoteExports(); break;
                case < 55: Send(side); break;
                case < 70: Deliver(side, other, _random.Next(1, 2000)); break;
                case < 90: Import(side, mayFail: true); break;
                case < 93: _now += TimeSpan.FromMilliseconds(_random.Next(5000)); break;
                case < 96: side.IsDeaf = !side.IsDeaf; break;
                case < 99: side.Cluster.SetRoots([.. Enumerable.Range(0, 4).OrderBy(_ => _random.Next()).Take(_random.Next(1, 3))]); break;
                default: Connect(); break;
            }
        }
    }

    /// <summary>Runs without faults until nothing is left to send or to import. The stream continues unless it has ended.</summary>
    public void Heal()
    {
        (_acceptor.IsDeaf, _dialer.IsDeaf) = (false, false);
        for (int quiet = 0, rounds = 0; quiet < 3; rounds++)
        {
            Assert.True(rounds < 10_000, "the stream does not become idle");
            bool isBusy = false;
            foreach ((Side side, Side other) in new[] { (_dialer, _acceptor), (_acceptor, _dialer) })
            {
                side.Session?.Observe(side.Cluster.State);
                side.NoteExports();
                Send(side);
                isBusy |= side.Wire.Count > 0 || side.Round is not null || side.Session?.Importer.NextRoundAt < TimeSpan.MaxValue;
                Deliver(side, other, int.MaxValue);
                Import(side, mayFail: false);
            }

            quiet = isBusy ? 0 : quiet + 1;
            _now += TimeSpan.FromMilliseconds(500);
        }
    }

    /// <summary>Ends the stream as a lost connection or leader does, and opens another. Some commands in flight are still committed.</summary>
    public void Connect()
    {
        foreach (Side side in new[] { _acceptor, _dialer })
        {
            for (int left = _random.Next(side.Commands.Count + 1); left > 0; left--) side.Cluster.Import(side.Commands.Dequeue());
            side.Reset();
        }

        _dialer.Start(input: null, _now);
    }

    public void AssertImportsEqualExports()
    {
        foreach ((Side from, Side to) in new[] { (_acceptor, _dialer), (_dialer, _acceptor) })
        {
            ClusterState state = from.Cluster.State, imported = to.Cluster.State.ImportedFrom(to.Peer);
            Assert.Equal(GetExports(state, from.Peer).Order(), imported.ServiceDump(kind: null, watches: null).Value.Select(Describe).Order());
            Assert.All(imported.NodeDump(watches: null).Value, static node => Assert.NotEmpty(node.Services));
            Assert.Equal(state.ExportedServices(from.Peer, watches: null).Value, to.Session!.Importer.Names);
            Assert.Equal(
                state.CaRoots(watches: null).Value.Select(static root => root.RootCert),
                to.Cluster.State.Peering(to.Peer, watches: null).Value!.PeerCaPems);
            Assert.Empty(to.Session.Importer.Problems.All.Concat(to.Session.ExportProblems));
        }
    }

    public void Dispose()
    {
        _acceptor.Cluster.Dispose();
        _dialer.Cluster.Dispose();
    }

    /// <summary>The reference model: what the peer must have, computed from the final state alone.</summary>
    private static IEnumerable<string> GetExports(ClusterState state, string peer)
    {
        IEnumerable<CheckServiceNode> instances =
            from name in state.ExportedServices(peer, watches: null).Value
            where !name.EndsWith("-sidecar-proxy", StringComparison.Ordinal)
            from instance in state.CheckServiceNodes(name, watches: null).Value
            where instance.Service.Kind.Length == 0
            select instance;
        IEnumerable<CheckServiceNode> sidecars =
            from name in state.ExportedMeshServices(peer, watches: null).Value
            from gateway in state.ServiceDump(ServiceKinds.MeshGateway, watches: null).Value.Index()
            let id = $"{name}-sidecar-proxy-instance-{gateway.Index}"
            select gateway.Item with { Service = gateway.Item.Service with { Id = id, Service = name + "-sidecar-proxy" } };
        return instances.Concat(sidecars).Select(Describe);
    }

    private static string Describe(CheckServiceNode instance) =>
        $"{instance.Node.Name} {instance.Node.Id} {instance.Node.Address} {instance.Service.Id} {instance.Service.Service} {instance.Service.Port} "
        + instance.Checks.Select(static check => check.Status).MaxBy(static status => Array.IndexOf(s_statuses, status));

    private T Choose<T>(params T[] items) => items[_random.Next(items.Length)];

    /// <summary>Makes a local write, which the state store may reject.</summary>
    private void Write(Side side)
    {
        string node = Choose("n1", "n2", "n3"), id = Choose("a", "b", "c");
        var register = new RegisterRequest
        {
            Node = node,
            Id = _random.Next(3) == 0 ? $"00000000-0000-0000-0000-00000000000{_random.Next(1, 3)}" : "",
            Address = Choose("10.0.0.1", "10.0.0.2"),
            SkipNodeUpdate = _random.Next(3) > 0,
        };
        var service = new NodeService { Id = id, Service = Choose(s_services), Port = Choose(80, 81) };
        var check = new HealthCheck { Node = node, CheckId = "check-" + id, ServiceId = Choose(id, ""), Status = Choose(s_statuses) };
        switch (_random.Next(20))
        {
            case < 7: side.Cluster.Apply(register with { Service = service }); break;
            case < 8: side.Cluster.Apply(register with { Service = service with { Connect = ServiceConnect.None with { Native = true } } }); break;
            case < 10: side.Cluster.Apply(register with { Service = service with { Kind = ServiceKinds.MeshGateway } }); break;
            case < 13: side.Cluster.Apply(register with { Check = check }); break;
            case < 16: side.Cluster.Apply(new DeregisterRequest { Node = node, ServiceId = Choose(id, id, ""), CheckId = "" }); break;
            case < 17: side.Cluster.Configure("""{"Kind": "service-resolver", "Name": "db"}""", Choose("upsert", "delete")); break;
            case < 18: side.Cluster.Export(side.Peer, "*"); break;
            default: side.Cluster.Export(side.Peer, s_services.Where(name => name != "secret" && _random.Next(2) == 0)); break;
        }
    }

    /// <summary>Like the driver, takes no output while the last one is unwritten. Checks that only exported services are sent.</summary>
    private void Send(Side side)
    {
        if (side.Session is null || side.Wire.Count > 0) return;
        ReadOnlyMemory<byte> output = side.Session.TakeOutput(_now);
        Assert.All(
            SessionUnderTest.Decode(output).OfType<PeerMessage.Response>().Select(static response => PeerResourceKey.Parse(response.Url, response.Id)),
            key => Assert.False(side.Exports.Removes(key), $"{key} is not exported"));
        side.Wire.AddRange(output.Span);
    }

    private void Deliver(Side from, Side to, int count)
    {
        if (to.IsDeaf || to.Session?.CanReceive(_now) == false) return;
        byte[] chunk = [.. from.Wire.Take(count)];
        from.Wire.RemoveRange(0, chunk.Length);
        if (to.Session is null)
        {
            to.Opening.Append(chunk);
            if (!to.Opening.TryTake(out ReadOnlySpan<byte> first, out _)) return;
            Assert.Null(PeerAdmission.Decide(to.Cluster.State, PeerMessageCodec.Read(first)).Rejection);
            to.Start(to.Opening, _now);
            chunk = [];
        }

        to.Session!.Receive(chunk, _now);
        Assert.Null(to.Session.End);
    }

    /// <summary>Takes one step of a round: plans it, applies a command, or ends it.</summary>
    private void Import(Side side, bool mayFail)
    {
        if (side.Round is null)
        {
            side.Round = side.Session?.Importer.StartRound(_now);
            foreach (ICommandRequest command in side.Round?.Plan(side.Cluster.State) ?? []) side.Commands.Enqueue(command);
            return;
        }

        bool fails = mayFail && _random.Next(10) == 0;
        if (!fails && side.Commands.TryDequeue(out ICommandRequest? next))
        {
            side.Cluster.Import(next);
            return;
        }

        side.Session!.Importer.EndRound(side.Round, fails ? "timed out enqueuing operation" : null, _now);
        side.Commands.Clear();
        side.Round = null;
    }

    private sealed class Side(CoreCluster cluster, string peer, PeeringLimits limits)
    {
        public CoreCluster Cluster => cluster;

        public string Peer => peer;

        /// <summary>Null on the acceptor until Open has arrived.</summary>
        public PeerSession? Session { get; private set; }

        public GrpcMessageBuffer Opening { get; private set; } = new(1024);

        /// <summary>The bytes that this side has sent, and the other has not read.</summary>
        public List<byte> Wire { get; } = [];

        /// <summary>Whether this side has stopped reading, which blocks the other side's output.</summary>
        public bool IsDeaf { get; set; }

        public ImportRound? Round { get; set; }

        public Queue<ICommandRequest> Commands { get; } = [];

        /// <summary>What was exported when the session last observed the state.</summary>
        public ListedServices Exports { get; private set; } = new([]);

        public void NoteExports() => Exports = new ListedServices(cluster.State.ExportedServices(peer, watches: null).Value);

        public void Start(GrpcMessageBuffer? input, TimeSpan now) =>
            Session = new PeerSession(SessionUnderTest.CreateOptions(cluster.State, peer, cluster.Name, limits), input, now);

        public void Reset()
        {
            (Session, Round, Opening) = (null, null, new GrpcMessageBuffer(1024));
            Wire.Clear();
            Commands.Clear();
        }
    }
}
