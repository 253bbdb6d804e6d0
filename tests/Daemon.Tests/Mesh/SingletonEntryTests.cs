using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Config;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>A request with a wrong name never reaches the only entry of <c>proxy-defaults</c> or <c>mesh</c>.</summary>
public sealed class SingletonEntryTests
{
    [Theory]
    [InlineData("proxy-defaults", "global")]
    [InlineData("mesh", "mesh")]
    public async Task Wrong_name_leaves_the_entry_unchanged(string kind, string name)
    {
        await using TestServer server = await TestServer.StartAsync();
        Assert.Equal(200, (await server.PutAsync("/v1/config", $$$"""{"Kind":"{{{kind}}}","Meta":{"a":"b"}}""")).Status);
        string stored = (await server.GetAsync($"/v1/config/{kind}/{name}")).Body;

        Assert.Equal(404, (await server.GetAsync($"/v1/config/{kind}/web")).Status);
        Assert.Equal(400, (await server.PutAsync("/v1/config", $$"""{"Kind":"{{kind}}","Name":"web"}""")).Status);
        Reply deleted = await server.DeleteAsync($"/v1/config/{kind}/web");
        Assert.Equal(400, deleted.Status);
        Assert.Contains($"invalid name (\"web\"), only \"{name}\" is supported", deleted.Body, StringComparison.Ordinal);
        Assert.Equal(stored, (await server.GetAsync($"/v1/config/{kind}/{name}")).Body);

        Assert.Equal(200, (await server.DeleteAsync($"/v1/config/{kind}/{name.ToUpperInvariant()}")).Status);
        Assert.Equal(404, (await server.GetAsync($"/v1/config/{kind}/{name}")).Status);
    }

    [Fact]
    public async Task Server_rejects_a_wrong_name_from_an_older_agent()
    {
        await using TestServer server = await TestServer.StartAsync();
        var request = new ConfigEntryRequest { Datacenter = "dc1", Entry = new ProxyConfigEntry { Name = "web" } };
        Assert.Contains("invalid name", (await server.Services.CallAsync(ConfigEntryMethods.Apply, request)).Error, StringComparison.Ordinal);
        Assert.Contains("invalid name", (await server.Services.CallAsync(ConfigEntryMethods.Delete, request)).Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Wrong_name_of_a_bootstrap_entry_is_a_warning()
    {
        LoadedConfig loaded = ConfigSetup.Server("""config_entries { bootstrap = [{ kind = "proxy-defaults" name = "web" }] }""");
        Assert.Equal("global", Assert.Single(loaded.Config.BootstrapEntries).Name);
        Assert.Contains(loaded.Warnings, static warning => warning.Contains("invalid name (\"web\")", StringComparison.Ordinal));
    }
}
