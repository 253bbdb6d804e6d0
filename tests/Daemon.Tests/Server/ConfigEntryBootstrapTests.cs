using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Daemon.Tests.Config;
using Consul.Fast.Daemon.Tests.Leader;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Server;

public sealed class ConfigEntryBootstrapTests
{
    private static readonly ServiceConfigEntry s_http = new() { Name = "db", Protocol = "http" };

    /// <summary>Valid only after <see cref="s_http"/>.</summary>
    private static readonly ServiceIntentionsConfigEntry s_intentions = new()
    {
        Name = "db",
        Sources =
        [
            new() { Name = "web", Permissions = [new(SourceIntention.Allow, new() { PathPrefix = "/v1/" })] },
            new() { Name = "*", Action = SourceIntention.Deny },
        ],
    };

    [Fact]
    public async Task An_entry_that_an_old_server_cannot_store_does_not_cost_the_leadership()
    {
        await using TestServer server = await TestServer.StartAsync();
        server.FindLevelTags = static _ => null;
        var bootstrap = new ConfigEntryBootstrap(server, server.Commands, NullLogger.Instance)
        {
            Entries = [new TcpRouteConfigEntry { Name = "route" }, new ServiceConfigEntry { Name = "web" }],
        };
        Assert.Null(await bootstrap.StartAsync(default));
        Assert.Equal("web", Assert.Single(server.Store.Current.ConfigEntries(ConfigEntryKinds.All, watches: null).Value).Name);
    }

    [Fact]
    public async Task Bootstrap_entries_are_written_once()
    {
        await using TestServer server = await TestServer.StartAsync();
        await server.PutAsync("/v1/config", """{"Kind":"service-defaults","Name":"web","Protocol":"grpc"}""");
        var bootstrap = new ConfigEntryBootstrap(server, server.Commands, NullLogger.Instance)
        {
            Entries = [new ServiceConfigEntry { Name = "web", Protocol = "http" }, new ServiceConfigEntry { Name = "own" }],
        };
        Assert.Null(await bootstrap.StartAsync(default));
        Assert.Equal(
            [("own", ""), ("web", "grpc")],
            server.Store.Current.ConfigEntries(ConfigEntryKinds.All, watches: null).Value.Cast<ServiceConfigEntry>()
                .Select(static entry => (entry.Name, entry.Protocol)));
        ulong written = server.Raft.LastIndex;
        Assert.Null(await bootstrap.StartAsync(default));
        Assert.Equal(written, server.Raft.LastIndex);
    }

    [Fact]
    public async Task Error_of_Raft_is_not_skipped()
    {
        await using TestServer server = await TestServer.StartAsync();
        var bootstrap = new ConfigEntryBootstrap(server, new CommandProposer(new StubConsensus()), NullLogger.Instance)
        {
            Entries = [new ServiceConfigEntry { Name = "web" }],
        };
        Assert.EndsWith(RaftErrors.NotLeader, await bootstrap.StartAsync(default), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Intentions_are_written_once_the_legacy_ones_are_migrated()
    {
        var routing = new PrimaryRouting(isEnabled: true, "dc1", "dc1", static () => false) { HasMesh = true };
        await using TestServer server = await TestServer.StartAsync(acl: new TestAcl { Routing = routing });
        var bootstrap = new ConfigEntryBootstrap(server, server.Commands, NullLogger.Instance)
        {
            Entries = [new ServiceIntentionsConfigEntry { Name = "web" }],
        };
        Assert.Null(await bootstrap.StartAsync(default));
        Assert.False(IsStored());
        await server.MigrateIntentionsAsync();
        await Until.True(IsStored);
        await bootstrap.StopAsync();

        bool IsStored() => server.Store.Current.ConfigEntry(ConfigEntryKinds.ServiceIntentions, "web", watches: null).Value is not null;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Deleted_entry_returns_only_if_it_has_changed(bool isFromOlderLeader)
    {
        const string Path = "/v1/config/service-defaults/db";
        await using TestServer server = await TestServer.StartAsync();
        if (isFromOlderLeader) await server.PutAsync("/v1/config", """{"Kind":"service-defaults","Name":"db"}""");
        ServiceConfigEntry changed = s_http with { Protocol = "grpc" };
        foreach (ServiceConfigEntry entry in new[] { s_http, changed })
        {
            await ElectAsync(server, entry);
            Assert.Equal(200, (await server.GetAsync(Path)).Status);
            await server.DeleteAsync(Path);
        }

        foreach (ServiceConfigEntry entry in new[] { s_http, changed }) await ElectAsync(server, entry);
        Assert.Equal(404, (await server.GetAsync(Path)).Status);
    }

    /// <summary>If this fails, the encoding of entries has changed, and an upgrade would bring deleted entries back.</summary>
    [Fact]
    public async Task Stored_record_still_matches_its_entries()
    {
        await using TestServer server = await TestServer.StartAsync();
        await server.MigrateIntentionsAsync();
        var record = new SystemMetadataEntry(
            SystemMetadataEntry.CreatedConfigEntries,
            "4A55E12873B091D39C4FBEEF60A45B67 239240679E40C1C0C918683268D379C9 24CE5B74805AAE244F4C26DE52BF6DB4 BA577A9F0DC1524F98D79424D154973B");
        await server.Commands.ProposeAsync(new SystemMetadataRequest { Op = SystemMetadataRequest.Upsert, Entry = record });
        await ElectAsync(server, [.. ConfigSetup.Server("""
            config_entries { bootstrap = [
              { kind = "service-defaults" name = "web" protocol = "http" }, { kind = "proxy-defaults" name = "global" config { a = 1.0 } },
              { kind = "service-intentions" name = "web"
                sources = [{ name = "api" permissions = [{ action = "allow" http { path_prefix = "/v1/" } }] }] }] }
            """).Config.BootstrapEntries]);
        Assert.Empty(server.Store.Current.ConfigEntries(ConfigEntryKinds.All, watches: null).Value);
    }

    [Fact]
    public async Task New_cluster_denies_the_sources_of_skipped_intentions_until_the_entry_is_valid()
    {
        await using TestServer server = await TestServer.StartAsync();
        await server.MigrateIntentionsAsync();
        ConfigEntryBootstrap first = await ElectAsync(server, s_intentions);
        Assert.Equal(["web deny", "* deny"], ListSources(server));
        Assert.Contains("so its sources are denied: service \"db\" has protocol", Assert.Single(first.DescribeSkippedIntentions()), StringComparison.Ordinal);
        await CompleteCreationAsync(server);
        Assert.Single((await ElectAsync(server)).DescribeSkippedIntentions());

        Assert.Empty((await ElectAsync(server, s_intentions, s_http)).DescribeSkippedIntentions());
        Assert.Equal(["web ", "* deny"], ListSources(server));
    }

    [Fact]
    public async Task Placeholder_that_an_operator_has_extended_is_not_replaced()
    {
        await using TestServer server = await TestServer.StartAsync();
        await server.MigrateIntentionsAsync();
        await ElectAsync(server, s_intentions);
        Assert.Equal(200, (await server.PutAsync("/v1/connect/intentions/exact?source=api&destination=db", """{"Action":"allow"}""")).Status);

        Assert.Single((await ElectAsync(server, s_intentions, s_http)).DescribeSkippedIntentions());
        Assert.Equal(["web deny", "api allow", "* deny"], ListSources(server));
    }

    [Fact]
    public async Task Placeholder_omits_the_peers_that_old_servers_cannot_store()
    {
        await using TestServer server = await TestServer.StartAsync();
        await server.MigrateIntentionsAsync();
        server.FindLevelTags = static _ => null;
        await ElectAsync(
            server, s_http, s_intentions with { Sources = [.. s_intentions.Sources!, new() { Name = "api", Peer = "east", Action = "allow" }] });
        Assert.Equal(["web deny", "* deny"], ListSources(server));
    }

    [Fact]
    public async Task Existing_cluster_reports_skipped_intentions_until_they_are_written_or_removed()
    {
        await using TestServer server = await TestServer.StartAsync();
        await server.MigrateIntentionsAsync();
        await CompleteCreationAsync(server);
        ConfigEntryBootstrap leader = await ElectAsync(server, s_intentions), reloaded = await ElectAsync(server, s_intentions);
        Assert.Empty(ListSources(server));
        Assert.Contains("so it denies nothing: ", Assert.Single(leader.DescribeSkippedIntentions()), StringComparison.Ordinal);

        reloaded.Entries = [];
        Assert.Empty(reloaded.DescribeSkippedIntentions());
        await server.PutAsync("/v1/config", """{"Kind":"service-intentions","Name":"db","Sources":[{"Name":"*","Action":"deny"}]}""");
        Assert.Empty(leader.DescribeSkippedIntentions());
    }

    private static async Task<ConfigEntryBootstrap> ElectAsync(TestServer server, params IConfigEntry[] entries)
    {
        var bootstrap = new ConfigEntryBootstrap(server, server.Commands, NullLogger.Instance)
        {
            Entries = [.. entries.Select(ConfigEntryRules.Normalize)],
        };
        Assert.Null(await bootstrap.StartAsync(default));
        return bootstrap;
    }

    private static async Task CompleteCreationAsync(TestServer server) =>
        await server.Commands.ProposeAsync(new AutopilotRequest { Configuration = new() });

    private static IEnumerable<string> ListSources(TestServer server) =>
        from ServiceIntentionsConfigEntry entry in server.Store.Current.ConfigEntries(ConfigEntryKinds.ServiceIntentions, null).Value
        from source in entry.Sources!
        select $"{source.Name} {source.Action}";
}
