using Consul.Fast.Consensus;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Servers that check every entry apply the same log, so the index must not change the result of any write.</summary>
public sealed class ChainIndexTests : IDisposable
{
    private static readonly string[] s_names = ["a", "A", "b", "B", "c", "d", "e"];

    private readonly StateFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Random_writes_have_the_results_of_checking_every_entry(int seed)
    {
        var random = new Random(seed);
        int rejected = 0, unexportable = 0;
        for (int step = 0; step < 2000; step++)
        {
            if (step % 100 == 99) _fixture.Store.Restore(new MemoryStream(_fixture.Snapshot()));
            IConfigEntry entry = CreateEntry(random);
            IConfigEntry? proposed = random.Next(3) == 0 ? null : entry;
            var all = new AllEntries(_fixture.State);
            bool isExportable = _fixture.State.CheckExportedChains(entry.EntryKind, entry.Name, proposed) is null;
            Assert.Equal(ExportedChainRules.Check(all, entry.EntryKind, entry.Name, proposed) is null, isExportable);

            bool deletesNothing = proposed is null && all.Find(entry.EntryKind, entry.Name) is null;
            string? expected = deletesNothing ? null : ConfigEntryGraph.Check(all, entry.EntryKind, entry.Name, proposed);
            Assert.Equal(expected, Write(entry, proposed is null ? ConfigEntryRequest.Delete : ConfigEntryRequest.Upsert));
            if (expected is not null) rejected++;
            if (!isExportable) unexportable++;
        }

        Assert.InRange(rejected, 100, 2500);
        Assert.InRange(unexportable, 10, 2500);
    }

    [Fact]
    public void Inconsistent_intentions_block_unrelated_writes_until_they_are_repaired()
    {
        var unrelated = new ServiceResolverConfigEntry { Name = "unrelated" };
        Assert.Null(Write(new ServiceConfigEntry { Name = "web", Protocol = "http" }));
        Assert.Null(Write(CreateIntentions("web", hasPermissions: true)));
        Assert.Null(Write(new ServiceConfigEntry { Name = "WEB", Protocol = "tcp" }));
        Assert.Contains("incompatible with L7 intentions", Write(unrelated), StringComparison.Ordinal);

        _fixture.Store.Restore(new MemoryStream(_fixture.Snapshot()));
        Assert.Contains("incompatible with L7 intentions", Write(unrelated), StringComparison.Ordinal);

        Assert.Null(Write(new ServiceConfigEntry { Name = "web", Protocol = "http" }));
        Assert.Null(Write(unrelated));
    }

    private static IConfigEntry CreateEntry(Random random)
    {
        string name = Choose(s_names), other = Choose(s_names), protocol = Choose("http", "http", "tcp");
        return random.Next(14) switch
        {
            0 => new ProxyConfigEntry { Name = Choose("global", "Global"), Config = new([new("protocol", protocol)]) },
            1 => new ServiceRouterConfigEntry { Name = name, Routes = [new(null, new ServiceRouteDestination { Service = other })] },
            2 => new ServiceSplitterConfigEntry { Name = name, Splits = [new(100, other, "", "")] },
            3 => new ServiceResolverConfigEntry { Name = name, Redirect = new(other, "", "", Choose("", "", "dc2")) },
            4 => new ServiceResolverConfigEntry
            {
                Name = name,
                Failover = SortedMap<ServiceResolverFailover>.Create([new("*", new(other, "", "", null))]),
            },
            5 => new IngressGatewayConfigEntry { Name = name, Listeners = [new(80, protocol, [new(other, null, null)])] },
            6 => new TerminatingGatewayConfigEntry { Name = name },
            7 => new ExportedServicesConfigEntry { Name = "default", Services = [new() { Name = Choose(name, "*") }] },
            8 or 9 => CreateIntentions(name, hasPermissions: random.Next(2) == 0),
            10 => new JwtProviderConfigEntry { Name = Choose("a", "A", "b") },
            11 => CreateIntentions(name, hasPermissions: false) with { Jwt = new() { Providers = [new() { Name = other }] } },
            _ => new ServiceConfigEntry { Name = name, Protocol = protocol },
        };

        string Choose(params string[] choices) => choices[random.Next(choices.Length)];
    }

    private static ServiceIntentionsConfigEntry CreateIntentions(string name, bool hasPermissions) => new()
    {
        Name = name,
        Sources = [new SourceIntention { Name = "caller", Permissions = hasPermissions ? [new("allow", new() { PathPrefix = "/" })] : null }],
    };

    private string? Write(IConfigEntry entry, string op = ConfigEntryRequest.Upsert) =>
        (_fixture.Write(new ConfigEntryRequest { Op = op, Entry = entry }) as ApplyError)?.Message;

    /// <summary>The reference model, in which every entry may depend on every service.</summary>
    private sealed class AllEntries(ClusterState state) : IValidatedEntries
    {
        public IConfigEntry? Find(string kind, string name) => state.ConfigEntry(kind, name, null).Value;

        public IReadOnlyList<IConfigEntry> GetByKind(string kind) => state.ConfigEntries(kind, null).Value;

        public IReadOnlyList<IConfigEntry> GetReferrers(string service) =>
            state.ConfigEntries([.. ConfigEntryGraph.ChainKinds, ConfigEntryKinds.IngressGateway], null).Value;

        public IEnumerable<IConfigEntry> GetIntentionsToCheck(string service) => GetByKind(ConfigEntryKinds.ServiceIntentions);

        public IReadOnlyList<IConfigEntry> GetJwtIntentions() => GetByKind(ConfigEntryKinds.ServiceIntentions);
    }
}
