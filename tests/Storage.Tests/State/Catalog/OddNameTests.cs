using System.Buffers;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Names that contain the separator of row keys, or letters with unusual case mappings.</summary>
public sealed class OddNameTests : IDisposable
{
    private readonly StateFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Nodes_whose_names_differ_after_a_zero_byte_are_separate_and_ordered()
    {
        string[] nodes = ["db", "db\0", "db\0\0", "db\0x", "db\u0001", "db-1"];
        foreach (string node in nodes.Reverse())
            _fixture.Register(node, service: StateFixture.Service("web"), checks: StateFixture.Check(node, "c", serviceId: "web"));

        AssertInstances();
        _fixture.Store.Restore(new MemoryStream(_fixture.Snapshot()));
        AssertInstances();

        void AssertInstances()
        {
            IReadOnlyList<CheckServiceNode> instances = _fixture.State.CheckServiceNodes("web", null).Value;
            Assert.Equal(nodes, instances.Select(static instance => instance.Node.Name), StringComparer.Ordinal);
            Assert.All(instances, static instance => Assert.Equal(instance.Node.Name, Assert.Single(instance.Checks).Node));
            Assert.All(_fixture.State.NodeDump(null).Value, static node => Assert.Single(node.Services));
        }
    }

    [Fact]
    public void Deleting_a_node_keeps_the_rows_of_a_node_with_a_longer_name()
    {
        _fixture.Register("a", service: StateFixture.Service("b\0c", "web"));
        _fixture.Register("a\0b", service: StateFixture.Service("c", "web"));
        _fixture.CreateSession("a\0b");

        _fixture.Apply(new DeregisterRequest { Node = "a" });

        Assert.Equal([("a\0b", "c", 80L)], ListInstances());
        Assert.Single(_fixture.State.Sessions(null).Value);
    }

    [Fact]
    public void Changed_service_is_reported_under_its_name()
    {
        var before = new CatalogBaseline(_fixture.State);
        _fixture.Register("a", service: StateFixture.Service("w\0\u0001"));

        Assert.Equal("w\0\u0001", Assert.Single(_fixture.State.FindChangesSince(before).Services));
    }

    [Fact]
    public void Equal_instances_from_one_transaction_survive_a_restore()
    {
        string[] nodes = ["a", "a\0b", "a\0b\0c"];
        foreach (string node in nodes) _fixture.Register(node);
        _fixture.Apply([.. nodes.Select(static node => new TxnOp { Service = new("set", node, StateFixture.Service("web")) })]);

        _fixture.Store.Restore(new MemoryStream(_fixture.Snapshot()));

        Assert.Equal(nodes.Select(static node => (node, "web", 80L)), ListInstances());
    }

    [Fact]
    public void Check_that_spells_its_node_with_the_Kelvin_sign_survives_a_restore()
    {
        _fixture.Register("\u212a", checks: StateFixture.Check("\u212a", "c"));
        _fixture.Apply(new RegisterRequest { Node = "k", Address = "10.0.0.2" });

        _fixture.Store.Restore(new MemoryStream(_fixture.Snapshot()));

        Assert.Single(_fixture.State.NodeChecks("k", null).Value);
    }

    /// <summary>Release 0.3.0 listed every row under each node whose name and separator were a prefix of the row's key.</summary>
    [Fact]
    public void Copies_in_an_older_snapshot_neither_add_nor_replace_rows()
    {
        NodeService own = CreateInstance("web", port: 1), second = CreateInstance("web", port: 2), third = CreateInstance("x", port: 3);
        HealthCheck check = StateFixture.Check("a\0x", "c", serviceId: "web");

        Restore(
            new() { Node = "a" },
            new() { Node = "a", Service = own },
            new() { Node = "a", Service = second },
            new() { Node = "a", Service = third },
            new() { Node = "a", Check = check },
            new() { Node = "a\0x" },
            new() { Node = "a\0x", Service = second },
            new() { Node = "a\0x", Service = third },
            new() { Node = "a\0x", Check = check },
            new() { Node = "a\0x\0y" },
            new() { Node = "a\0x\0y", Service = third });

        Assert.Equal([("a", "web", 1L), ("a\0x", "web", 2L), ("a\0x\0y", "x", 3L)], ListInstances());
        Assert.Equal("a\0x", Assert.Single(_fixture.State.ChecksInState(CheckStatus.Any, null).Value).Node);
    }

    [Fact]
    public void Instance_that_equals_a_copy_in_an_older_snapshot_is_retained()
    {
        NodeService shared = CreateInstance("web", port: 1);

        Restore(new() { Node = "a", Service = shared }, new() { Node = "a", Service = shared }, new() { Node = "a\0", Service = shared });

        Assert.Equal([("a", "web", 1L), ("a\0", "web", 1L)], ListInstances());
    }

    [Fact]
    public void Instance_with_an_unknown_owner_in_an_older_snapshot_is_retained_on_both_nodes()
    {
        NodeService instance = CreateInstance("b\0c", port: 1);

        Restore(new() { Node = "a", Service = instance }, new() { Node = "a\0b", Service = instance });

        Assert.Equal([("a", "b\0c", 1L), ("a\0b", "b\0c", 1L)], ListInstances());
    }

    [Fact]
    public void Check_without_its_service_is_skipped_only_if_a_name_has_a_zero_byte()
    {
        using var stream = CreateStream(new RegisterRequest { Node = "a", Check = StateFixture.Check("a", "c", serviceId: "b\0c") });
        Assert.Equal(["skipped 1 checks with a zero byte in a name: their services are missing"], SnapshotReader.Read(stream).Skipped);

        var error = Assert.Throws<InvalidDataException>(
            () => Restore(new RegisterRequest { Node = "a", Check = StateFixture.Check("a", "c", serviceId: "b") }));
        Assert.EndsWith("Missing service registration on node \"a\" (record at byte 1 of the state stream)", error.Message);
    }

    private static NodeService CreateInstance(string id, int port) =>
        StateFixture.Service(id, "web") with { Port = port, CreateIndex = 5, ModifyIndex = 5 };

    private static MemoryStream CreateStream(params RegisterRequest[] records)
    {
        var output = new ArrayBufferWriter<byte>();
        new MsgPackWriter(output).WriteMapHeader(0);
        foreach (RegisterRequest record in records) CommandCodec.Encode(record, output);
        return new MemoryStream(output.WrittenSpan.ToArray());
    }

    private void Restore(params RegisterRequest[] records) => _fixture.Store.Restore(CreateStream(records));

    private (string Node, string Id, long Port)[] ListInstances() =>
        [.. from row in _fixture.State.ServiceNodes("web", null).Value select (row.Node.Name, row.Service.Id, (long)row.Service.Port)];
}
