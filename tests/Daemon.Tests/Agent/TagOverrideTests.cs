using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Agent;

/// <summary>With EnableTagOverride, tags set externally in the catalog survive every agent sync.</summary>
public sealed class TagOverrideTests : IDisposable
{
    private readonly SyncTestBed _bed = new();

    public void Dispose() => _bed.Dispose();

    [Fact]
    public async Task Catalog_tags_survive_updates_reloads_and_full_syncs()
    {
        Add(isNew: true);
        _bed.AddCheck("c", "redis", CheckStatus.Passing);
        await _bed.FullAsync();
        SetRemoteTags("master");

        _bed.State.UpdateCheck("c", CheckStatus.Critical, "down");
        await AssertTagsAsync("a check that changes");
        Add(isNew: true);
        await AssertTagsAsync("the same registration again");
        Add(isNew: true, port: 2);
        await AssertTagsAsync("another port");
        Assert.Equal(2, _bed.Catalog.Services["redis"].Port);

        _bed.State.Hold();
        _bed.State.RemoveService("redis");
        Add(isNew: false, port: 2);
        _bed.AddCheck("c", "redis");
        _bed.State.Release();
        await AssertTagsAsync("a reload");

        await _bed.FullAsync();
        int writes = _bed.Catalog.Writes;
        await _bed.FullAsync();
        await AssertTagsAsync("full syncs");
        Assert.Equal(writes, _bed.Catalog.Writes);
    }

    [Fact]
    public async Task Catalog_tags_survive_an_agent_restart()
    {
        await _bed.Catalog.Calls.CallAsync(CatalogMethods.Register, new RegisterRequest { Id = "id-1", Node = "n1", Service = Redis(1, "master") });
        Add(isNew: false);
        await AssertTagsAsync("a partial sync before the first full one");
        await _bed.FullAsync();
        await AssertTagsAsync("the first full sync");
    }

    [Fact]
    public async Task Tags_changed_by_a_registration_take_precedence()
    {
        Add(isNew: true);
        await _bed.FullAsync();
        SetRemoteTags("master");
        await _bed.FullAsync();
        Add(isNew: true, port: 1, "v2");
        await _bed.ChangesAsync();
        Assert.Equal(["v2"], _bed.Catalog.Services["redis"].Tags!);
        SetRemoteTags("master");
        await _bed.FullAsync();
        await AssertTagsAsync("tags that were told");
    }

    [Fact]
    public async Task Service_that_the_catalog_lost_comes_back_with_its_check()
    {
        Add(isNew: true);
        _bed.AddCheck("c", "redis");
        await _bed.FullAsync();
        _bed.Catalog.Services.Remove("redis");
        _bed.Catalog.Checks.Remove("c");
        _bed.State.UpdateCheck("c", CheckStatus.Passing, "up");
        await _bed.ChangesAsync();
        Assert.Equal(["redis"], _bed.Catalog.Services.Keys);
        Assert.Equal(CheckStatus.Passing, _bed.Catalog.Checks["c"].Status);
    }

    private static NodeService Redis(int port, params string[] tags) => new()
    {
        Id = "redis",
        Service = "redis",
        Port = port,
        Tags = tags,
        EnableTagOverride = true,
        Weights = ServiceWeights.Default,
    };

    private void Add(bool isNew, int port = 1, string tag = "slave") => _bed.State.AddService(Redis(port, tag), "", isNew: isNew);

    private void SetRemoteTags(string tag) => _bed.Catalog.Services["redis"] = _bed.Catalog.Services["redis"] with { Tags = [tag] };

    private async Task AssertTagsAsync(string after)
    {
        Assert.Null(await _bed.ChangesAsync());
        Assert.True(_bed.Catalog.Services["redis"].Tags is ["master"], $"{after} put the tags back");
    }
}
