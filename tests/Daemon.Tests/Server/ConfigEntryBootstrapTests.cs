using Consul.Fast.Daemon.Server;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Tests.Server;

public sealed class ConfigEntryBootstrapTests
{
    [Fact]
    public async Task Bootstrap_entries_are_written_once()
    {
        await using TestServer server = await TestServer.StartAsync();
        await server.PutAsync("/v1/config", """{"Kind":"service-defaults","Name":"web","Protocol":"grpc"}""");
        var bootstrap = new ConfigEntryBootstrap(server, server.Commands)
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
        bootstrap.Entries = [new ServiceSplitterConfigEntry { Name = "tcp" }];
        Assert.StartsWith(
            "Failed to apply configuration entry \"service-splitter\" / \"tcp\": ", await bootstrap.StartAsync(default), StringComparison.Ordinal);
    }
}
