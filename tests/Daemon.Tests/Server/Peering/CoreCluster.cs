using System.Buffers;
using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Tests.Server.Peering;

/// <summary>A cluster as the stream's core sees it: a real state store, to which commands are applied immediately.</summary>
internal sealed class CoreCluster : IDisposable
{
    public const string Secret = "stream-secret";

    private static readonly Lazy<string[]> s_roots = new(static () => [.. Enumerable.Range(0, 4).Select(CreateRoot)]);

    private readonly TimerWheel _timers = new(new FakeTimeProvider());
    private readonly StateStore _store;
    private ulong _index;

    /// <param name="name">The cluster ID and the datacenter.</param>
    public CoreCluster(string name, int root = 0)
    {
        Name = name;
        _store = new StateStore(new WatchHub(_timers), _timers.Time);
        Must(new CARequest { Op = CARequest.SetConfig, Configuration = new CAConfiguration { ClusterId = name, Provider = "consul" } });
        SetRoots(root);
    }

    /// <summary>Root certificates that all tests share.</summary>
    public static string[] Roots => s_roots.Value;

    public string Name { get; }

    public ClusterState State => _store.Current;

    /// <summary>The commands that streams have applied.</summary>
    public List<ICommandRequest> Imports { get; } = [];

    public static CheckServiceNode CreateInstance(string service, int number, string status = CheckStatus.Passing) => new(
        new Node { Name = $"n{number}", Address = $"10.0.{number / 250}.{number % 250}" },
        new NodeService { Id = $"{service}-{number}", Service = service, Port = 80, Weights = ServiceWeights.Default },
        [new HealthCheck { CheckId = $"{service}-{number}", ServiceId = $"{service}-{number}", Status = status }]);

    /// <summary>Writes a peering whose handshake has ended with <see cref="Secret"/>.</summary>
    /// <param name="acceptorId">Null for an acceptor.</param>
    public ClusterPeering AddPeering(string peer, string? acceptorId = null)
    {
        string id = $"00000000-0000-0000-0000-{_index:x12}", secret = Secret + peer;
        var peering = new ClusterPeering { Id = id, Name = peer };
        if (acceptorId is not null)
        {
            peering = peering with { PeerId = acceptorId, PeerServerAddresses = ["10.9.9.9:8503"] };
            Must(new PeeringWriteRequest(peering, PeeringSecretsRequest.Establish(id, Secret + Name)));
        }
        else
        {
            Must(new PeeringWriteRequest(peering, PeeringSecretsRequest.Generate(id, "token-" + peer)));
            Must(PeeringSecretsRequest.Exchange(id, "token-" + peer, secret));
            Must(PeeringSecretsRequest.Promote(id, secret));
        }

        return State.PeeringById(id, watches: null).Value!;
    }

    /// <param name="roots">Indexes into <see cref="Roots"/>; the last is active.</param>
    public void SetRoots(params int[] roots) => Must(new CARequest
    {
        Op = CARequest.SetRoots,
        Index = State.CaRoots(watches: null).Index,
        Roots = [.. roots.Select(root => new CARoot { Id = $"root-{root}", RootCert = Roots[root], Active = root == roots[^1] })],
    });

    public void Register(CheckServiceNode instance) => Must(new RegisterRequest
    {
        Node = instance.Node.Name,
        Address = instance.Node.Address,
        Service = instance.Service,
        Checks = [.. instance.Checks.Select(check => check with { Node = instance.Node.Name })],
    });

    public void Export(string peer, params IEnumerable<string> names) => Must(new ConfigEntryRequest
    {
        Op = ConfigEntryRequest.Upsert,
        Entry = new ExportedServicesConfigEntry
        {
            Kind = ConfigEntryKinds.ExportedServices,
            Name = "default",
            Services = [.. names.Select(name => new ExportedService { Name = name, Consumers = [new ServiceConsumer { Peer = peer }] })],
        },
    });

    public void Configure(string json, string op = ConfigEntryRequest.Upsert)
    {
        Assert.True(ConfigEntryInput.TryRead(Encoding.UTF8.GetBytes(json), out IConfigEntry? entry, out string error), error);
        Must(new ConfigEntryRequest { Op = op, Entry = ConfigEntryRules.Normalize(entry) });
    }

    /// <summary>Applies a command of an import round, which must succeed.</summary>
    public void Import(ICommandRequest command)
    {
        Imports.Add(command);
        if (command is TxnRequest transaction) Must(transaction);
        else if (command is TrustBundleWriteRequest bundle) Must(bundle);
        else Must((PeeringWriteRequest)command);
    }

    public void Must<T>(T request)
        where T : class, ICommandRequest => Assert.Null(Apply(request));

    /// <returns>The error, or null.</returns>
    public string? Apply<T>(T request)
        where T : class, ICommandRequest
    {
        var command = new ArrayBufferWriter<byte>();
        CommandCodec.Encode(request, command);
        object?[] results = [null];
        _store.Apply([new LogEntry(++_index, 1, EntryType.Command, command.WrittenSpan.ToArray())], results);
        return results[0] is TxnResponse { Errors: [var first, ..] } ? first.What : (results[0] as ApplyError)?.Message;
    }

    public IReadOnlyList<CheckServiceNode> Imported(string peer, string service) =>
        State.ImportedFrom(peer).CheckServiceNodes(service, watches: null).Value;

    public string[] ImportedNames(string peer) => [.. State.ImportedFrom(peer).Services(watches: null).Value.Select(static each => each.Service)];

    public void Dispose() => _timers.Dispose();

    private static string CreateRoot(int number)
    {
        using var key = SigningKey.Create();
        return MeshCa.CreateRoot(key.Export(), $"root-{number}", new SpiffeSigning("test"), serial: 1, DateTimeOffset.UnixEpoch.AddYears(50));
    }
}
