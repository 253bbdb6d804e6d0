using System.Text.RegularExpressions;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Server.Federation;
using Consul.Fast.Daemon.Server.Intentions;
using Consul.Fast.Daemon.Server.Replication;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Daemon.Tests.Server.Forwarding;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>Tests the service mesh leader routines in primary and secondary datacenters.</summary>
public sealed partial class DatacenterUpkeepTests : IAsyncLifetime
{
    private static readonly string[] s_old = ["web", "api"];

    private TestServer _primary = null!;
    private TestServer _other = null!;
    private TestPort _port = null!;

    public async ValueTask InitializeAsync()
    {
        var time = SkewedTime.Accelerated();
        _primary = await TestServer.StartAsync(time: time);
        _port = TestPort.Open(_primary);
        var routing = new PrimaryRouting(isEnabled: false, "dc2", "dc1", static () => false) { HasMesh = true };
        _other = await TestServer.StartAsync(time: time, name: "n2", datacenter: "dc2", routing: routing);
        _other.Datacenters.Add("dc1", "n1", _port.Address);
        _primary.KnownDatacenters = ["dc1", "dc2"];
    }

    public async ValueTask DisposeAsync()
    {
        await _other.DisposeAsync();
        await _port.DisposeAsync();
        await _primary.DisposeAsync();
    }

    [Fact]
    public async Task Every_datacenter_learns_of_all_mesh_gateways()
    {
        using var leadership = new CancellationTokenSource();
        FederationStateSync[] routines = [CreateSync(_primary), CreateSync(_other)];
        foreach (FederationStateSync routine in routines) Assert.Null(await routine.StartAsync(leadership.Token));
        await RegisterAsync(_other, "g2");
        await RegisterAsync(_primary, "g1");
        await WaitForGatewaysAsync("g1", "g2");
        Assert.Equal(200, (await _other.PutAsync("/v1/catalog/deregister", """{"Node":"g2"}""")).Status);
        await WaitForGatewaysAsync("g1");
        foreach (FederationStateSync routine in routines) await routine.StopAsync();

        async Task WaitForGatewaysAsync(params string[] nodes)
        {
            foreach (TestServer server in new[] { _primary, _other })
            {
                await Until.True(
                    () => GetStates(server).SelectMany(static state => state.MeshGateways ?? []).Select(static one => one.Node!.Name).Order().SequenceEqual(nodes),
                    $"{server.Datacenter} knows {string.Join(' ', nodes)}");
            }
        }
    }

    [Fact]
    public async Task Legacy_intentions_are_migrated_to_config_entries()
    {
        foreach (string source in s_old) await CreateAsync(_primary, source);
        string before = (await _primary.GetAsync("/v1/connect/intentions")).Body;
        Assert.Equal(500, (await _primary.PutAsync("/v1/connect/intentions/exact?source=a&destination=b", """{"Action":"deny"}""")).Status);
        IntentionMigration own = Migrating(_primary), other = Migrating(_other);
        using var leadership = new CancellationTokenSource();
        Assert.Null(await own.StartAsync(leadership.Token));
        Assert.Null(await other.StartAsync(leadership.Token));
        await Until.True(() => _primary.Store.Current.HasIntentionEntries(null), "the old table is left behind");
        var entry = Assert.IsType<ServiceIntentionsConfigEntry>(Entry(_primary));
        Assert.Equal(s_old.Order(), entry.Sources!.Select(static source => source.Name));
        Assert.All(entry.Sources!, static source => Assert.Equal(36, source.LegacyId.Length));
        Assert.Equal(Blanked(before), Blanked((await _primary.GetAsync("/v1/connect/intentions")).Body));
        Assert.Equal(200, (await _primary.PutAsync("/v1/connect/intentions/exact?source=a&destination=b", """{"Action":"deny"}""")).Status);
        // The secondary datacenter waits for the entries to be replicated.
        Assert.False(_other.Store.Current.HasIntentionEntries(null));
        foreach (string name in new[] { "db", "b" })
        {
            var copy = new ConfigEntryRequest { Op = ConfigEntryRequest.Upsert, Entry = Entry(_primary, name)! };
            Assert.Null(ProposalError.Describe(await _other.Commands.ProposeAsync(copy)));
        }

        await Until.True(() => _other.Store.Current.HasIntentionEntries(null), "the other datacenter follows");
        await own.StopAsync();
        await other.StopAsync();
    }

    [Fact]
    public async Task New_cluster_accepts_intentions_as_soon_as_it_has_a_leader()
    {
        IntentionMigration routine = Migrating(_primary);
        Assert.Null(await routine.StartAsync(CancellationToken.None));
        Assert.Equal(200, (await _primary.PutAsync("/v1/connect/intentions/exact?source=a&destination=b", """{"Action":"deny"}""")).Status);
        await routine.StopAsync();
    }

    private static IConfigEntry? Entry(TestServer server, string name = "db") =>
        server.Store.Current.ConfigEntry(ConfigEntryKinds.ServiceIntentions, name, watches: null).Value;

    private static IReadOnlyList<FederationState> GetStates(TestServer server) =>
        server.Store.Current.FederationStates(watches: null).Value;

    private static string Blanked(string json) => IndexesAndHashes().Replace(json, "");

    private static async Task RegisterAsync(TestServer server, string node)
    {
        const string Gateway = """{"Kind":"mesh-gateway","Service":"mgw","Port":443}""";
        string body = $$"""{"Node":"{{node}}","Address":"10.0.0.2","Service":{{Gateway}}}""";
        Assert.Equal(200, (await server.PutAsync("/v1/catalog/register", body)).Status);
    }

    private static FederationStateSync CreateSync(TestServer server) => new(
        server, server.Queries, server.Commands, server.OtherDatacenters, static () => true, static () => "",
        new ReplicationFailures(server.Time), NullLogger.Instance);

    private static IntentionMigration Migrating(TestServer server) => new(
        server, server.Commands, server.OtherDatacenters, static () => true, static () => "", NullLogger.Instance);

    private static async Task CreateAsync(TestServer server, string source)
    {
        var intention = new Intention
        {
            Id = Guid.NewGuid().ToString(),
            SourceNamespace = "default",
            SourceName = source,
            DestinationNamespace = "default",
            DestinationName = "db",
            SourceType = SourceIntention.Consul,
            Action = SourceIntention.Allow,
            Precedence = 9,
            CreatedAt = GoTime.From(DateTime.UtcNow),
            UpdatedAt = GoTime.From(DateTime.UtcNow),
        };
        ProposalResult result = await server.Commands.ProposeAsync(
            new IntentionRequest { Op = IntentionRequest.Create, Intention = intention });
        Assert.Null(ProposalError.Describe(result));
    }

    [GeneratedRegex("""(?<="(Create|Modify)Index":)\d+|"Hash":"[^"]*",""")]
    private static partial Regex IndexesAndHashes();
}
