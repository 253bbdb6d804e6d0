using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Agent;

/// <summary>Tests anti-entropy where the servers add or remove fields of a registration.</summary>
public sealed class NewerFieldSyncTests : IDisposable
{
    private static readonly NodeService s_web = new() { Id = "web", Service = "web", Locality = new("west", "a") };

    private readonly SyncFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public async Task Locality_that_the_servers_removed_is_sent_again_only_by_a_full_sync()
    {
        int writes = await SyncAndReplaceAsync(s_web with { Locality = null });
        Assert.Null(await _fixture.ChangesAsync());
        Assert.Equal(writes, _fixture.Catalog.Writes);
        Assert.Null(await _fixture.FullAsync());
        Assert.Equal((writes + 1, s_web.Locality), (_fixture.Catalog.Writes, _fixture.Catalog.Service("web")!.Locality));
    }

    [Fact]
    public async Task Virtual_ips_are_not_a_difference()
    {
        var tagged = SortedMap<ServiceAddress>.Create([new("consul-virtual", new("240.0.0.1", 0)), new("consul-virtual:db", new("240.0.0.2", 0))]);
        int writes = await SyncAndReplaceAsync(s_web with { TaggedAddresses = tagged });
        Assert.Null(await _fixture.FullAsync());
        Assert.Equal(writes, _fixture.Catalog.Writes);
    }

    private async Task<int> SyncAndReplaceAsync(NodeService stored)
    {
        _fixture.State.AddService(s_web, "");
        Assert.Null(await _fixture.FullAsync());
        _fixture.Catalog.Services["web"] = stored;
        return _fixture.Catalog.Writes;
    }
}
