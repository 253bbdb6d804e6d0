using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Agent;

/// <summary>With EnableTagOverride, tags set externally in the catalog survive every agent sync.</summary>
public sealed class TagOverrideTests : IDisposable
{
    private readonly SyncFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public async Task Catalog_tags_survive_updates_reloads_and_full_syncs()
    {
        Add(isNew: true);
        _fixture.AddCheck("c", "redis", CheckStatus.Passing);
        await _fixture.FullAsync();
        SetRemoteTags("master");

        _fixture.State.UpdateCheck("c", CheckStatus.Critical, "down");
        await AssertTagsAsync("a check that changes");
        Add(isNew: true);
        await AssertTagsAsync("the same registration again");
        Add(isNew: true, port: 2);
        await AssertTagsAsync("another port");
        Assert.Equal(2, _fixture.Catalog.Services["redis"].Port);

        _fixture.State.Hold();
        _fixture.State.RemoveService("redis");
        Add(isNew: false, port: 2);
        _fixture.AddCheck("c", "redis");
        _fixture.State.Release();
        await AssertTagsAsync("a reload");

        await _fixture.FullAsync();
        int writes = _fixture.Catalog.Writes;
        await _fixture.FullAsync();
        await AssertTagsAsync("full syncs");
        Assert.Equal(writes, _fixture.Catalog.Writes);
    }

    [Fact]
    public async Task Catalog_tags_survive_an_agent_restart()
    {
        await _fixture.Catalog.Calls.CallAsync(CatalogMethods.Register, new RegisterRequest { Id = "id-1", Node = "n1", Service = Redis(1, "master") });
        Add(isNew: false);
        await AssertTagsAsync("a partial sync before the first full one");
        await _fixture.FullAsync();
        await AssertTagsAsync("the first full sync");
    }

    [Fact]
    public async Task Tags_changed_by_a_registration_take_precedence()
    {
        Add(isNew: true);
        await _fixture.FullAsync();
        SetRemoteTags("master");
        await _fixture.FullAsync();
        Add(isNew: true, port: 1, "v2");
        await _fixture.ChangesAsync();
        Assert.Equal(["v2"], _fixture.Catalog.Services["redis"].Tags!);
        SetRemoteTags("master");
        await _fixture.FullAsync();
        await AssertTagsAsync("tags that were told");
    }

    [Fact]
    public async Task Service_that_the_catalog_lost_comes_back_with_its_check()
    {
        Add(isNew: true);
        _fixture.AddCheck("c", "redis");
        await _fixture.FullAsync();
        _fixture.Catalog.Services.Remove("redis");
        _fixture.Catalog.Checks.Remove("c");
        _fixture.State.UpdateCheck("c", CheckStatus.Passing, "up");
        await _fixture.ChangesAsync();
        Assert.Equal(["redis"], _fixture.Catalog.Services.Keys);
        Assert.Equal(CheckStatus.Passing, _fixture.Catalog.Checks["c"].Status);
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

    private void Add(bool isNew, int port = 1, string tag = "slave") => _fixture.State.AddService(Redis(port, tag), "", isNew: isNew);

    private void SetRemoteTags(string tag) => _fixture.Catalog.Services["redis"] = _fixture.Catalog.Services["redis"] with { Tags = [tag] };

    private async Task AssertTagsAsync(string after)
    {
        Assert.Null(await _fixture.ChangesAsync());
        Assert.True(_fixture.Catalog.Services["redis"].Tags is ["master"], $"{after} put the tags back");
    }
}
