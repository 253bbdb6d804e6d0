using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Limits the number of objects per row, because the longest GC pause grows with the number of live objects.</summary>
public sealed class ObjectCountTests : IDisposable
{
    private const int Rows = 500;

    /// <summary>Coprime with <see cref="Rows"/>, so that multiples of it visit all rows in a scattered order.</summary>
    private const int Stride = 211;

    private readonly StateFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Key_is_only_a_share_of_a_leaf()
    {
        foreach (string value in (string[])["written", "rewritten"])
        {
            for (int i = 0; i < Rows; i++) _fixture.Kv(KvsOp.Set, $"app/{i * Stride % Rows:D4}", value);
        }

        AssertObjectsPerRow(0.1);
    }

    /// <summary>An older array would be far from the new entry, and cost the GC another cache miss.</summary>
    [Fact]
    public void Rewritten_large_entry_references_no_array_of_its_predecessor()
    {
        _fixture.Kv(KvsOp.Set, "app/key", new string('a', PackedRow.ContentMax));
        DirEntry first = _fixture.Get("app/key")!;
        _fixture.Kv(KvsOp.Set, "app/key", new string('b', PackedRow.ContentMax));
        Assert.NotSame(first.Key, _fixture.Get("app/key")!.Key);
    }

    [Fact]
    public void Tombstone_is_only_a_share_of_the_tree()
    {
        for (int i = 0; i < Rows; i++)
        {
            _fixture.Kv(KvsOp.Set, $"app/{i * Stride % Rows:D4}", "value");
            _fixture.Kv(KvsOp.Delete, $"app/{i * Stride % Rows:D4}");
        }

        AssertObjectsPerRow(0.4);
    }

    [Fact]
    public void Instance_with_a_check_shares_fields_with_its_service()
    {
        for (int i = 0; i < Rows; i++)
        {
            string node = $"node-{i % 50}", name = $"service-{i / 50}", id = $"{name}-{i}";
            NodeService service = StateFixture.Service(id, name, "primary", "v1") with { Meta = Meta("1.2") };
            HealthCheck check = StateFixture.Check(node, $"service:{id}", serviceId: id) with { Name = "Service check", Type = "http" };
            Assert.Null(_fixture.Register(node, service: service, checks: check));
        }

        AssertObjectsPerRow(7);
    }

    [Fact]
    public void Sharing_preserves_fields_that_differ()
    {
        NodeService first = StateFixture.Service("web", "web", "a", "b") with { Meta = Meta("1") };
        NodeService[] services =
        [
            first, first with { Tags = ["b", "a"] }, first with { Tags = ["A", "b"] }, first with { Tags = [] }, first with { Tags = null },
            first with { Meta = Meta("2") }, first with { Meta = SortedMap<string>.Empty }, first with { Meta = null },
            first with { Id = "WEB", Service = "Web", Weights = new(2, 1) },
        ];
        for (int i = 0; i < services.Length; i++)
        {
            _fixture.Register($"node-{i}", service: services[i]);
            NodeService stored = _fixture.State.Tables.Services.Get([.. "node-"u8, (byte)('0' + i), 0, .. "web"u8])!;
            Assert.Equal(services[i].Tags, stored.Tags);
            Assert.Equal(services[i].Meta, stored.Meta);
            Assert.Equal((services[i].Id, services[i].Service, services[i].Weights), (stored.Id, stored.Service, stored.Weights));
        }

        _fixture.Register("node-0", checks: StateFixture.Check("node-0", "ping", serviceId: "web"));
        HealthCheck other = StateFixture.Check("NODE-1", "Ping", CheckStatus.Warning, "WEB") with { Notes = "slow", Output = "2 s" };
        Assert.Null(_fixture.Apply(new RegisterRequest { Node = "NODE-1", SkipNodeUpdate = true, Check = other }));
        HealthCheck storedCheck = _fixture.State.Tables.Checks.Get("node-1\0ping"u8)!;
        Assert.Equal(other, storedCheck with { ServiceName = "", ServiceTags = null, CreateIndex = 0, ModifyIndex = 0 });
    }

    private static SortedMap<string> Meta(string version) => SortedMap<string>.Create([new("version", version)]);

    private void AssertObjectsPerRow(double most)
    {
        using var restored = new StateFixture();
        using var snapshot = new MemoryStream(_fixture.Snapshot());
        restored.Store.Restore(snapshot);
        Assert.InRange((double)ObjectGraph.Count(_fixture.State.Tables) / Rows, most / 2, most);
        Assert.InRange((double)ObjectGraph.Count(restored.State.Tables) / Rows, most / 2, most);
    }
}
