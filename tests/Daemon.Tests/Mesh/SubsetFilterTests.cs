using Consul.Fast.Daemon.Tests.Config;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Mesh;

public sealed class SubsetFilterTests
{
    private const string Malformed = "Service.Meta.v === (";
    private const string Error = "Filter for subset \"v1\" is not a valid expression: ";

    [Theory]
    [InlineData("", true)]
    [InlineData("Service.Meta.v == 1", true)]
    [InlineData("No.Such.Selector == 1", true)]
    [InlineData(Malformed, false)]
    public async Task Write_checks_only_the_syntax(string filter, bool isAccepted)
    {
        await using TestServer server = await TestServer.StartAsync();
        Reply reply = await server.PutAsync("/v1/config", $$"""{"Kind":"service-resolver","Name":"a","Subsets":{"v1":{"Filter":"{{filter}}"} } }""");
        Assert.StartsWith(isAccepted ? "true" : Error, reply.Body, StringComparison.Ordinal);
        Assert.Equal(isAccepted ? 200 : 404, (await server.GetAsync("/v1/config/service-resolver/a")).Status);
    }

    [Fact]
    public async Task Entry_from_an_older_leader_is_applied_and_can_be_deleted()
    {
        await using TestServer server = await TestServer.StartAsync();
        var entry = new ServiceResolverConfigEntry
        {
            Name = "a",
            Subsets = SortedMap<ServiceResolverSubset>.Create([KeyValuePair.Create("v1", new ServiceResolverSubset(Malformed, false))]),
        };
        await server.Commands.ProposeAsync(
            new ConfigEntryRequest { Op = ConfigEntryRequest.Upsert, Entry = ConfigEntryRules.Normalize(entry) });
        Assert.Contains(Malformed, (await server.GetAsync("/v1/config/service-resolver/a")).Body, StringComparison.Ordinal);
        Assert.Equal(200, (await server.DeleteAsync("/v1/config/service-resolver/a")).Status);
    }

    [Fact]
    public void Bootstrap_entry_gets_a_warning() => Assert.Contains(
        ConfigSetup.Server($$"""config_entries { bootstrap = [{ kind = "service-resolver" name = "a" subsets { v1 { filter = "{{Malformed}}" } } }] }""").Warnings,
        static warning => warning.StartsWith($"config_entries.bootstrap[0]: {Error}", StringComparison.Ordinal));
}
