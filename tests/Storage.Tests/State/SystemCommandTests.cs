using System.Buffers;
using Consul.Fast.Consensus;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Tests the commands that a Consul leader writes on its own initiative.</summary>
public sealed class SystemCommandTests : IDisposable
{
    private const string One = "aaaaaaaa-0000-0000-0000-000000000001";
    private const string Two = "aaaaaaaa-0000-0000-0000-000000000002";

    private readonly StateFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Metadata_keeps_its_create_index_and_keys_ignore_case()
    {
        Assert.Equal(true, Metadata("upsert", new SystemMetadataEntry("intention-format", "config-entry")));
        Assert.Equal(true, Metadata("upsert", new SystemMetadataEntry("INTENTION-format", "legacy", 7, 7)));
        Assert.Equal(2ul, _fixture.State.IndexOf("system-metadata"));
        SystemMetadataEntry stored = Only(_fixture.State.Tables.Generic.Get(SystemMetadataCommands.Table));
        Assert.Equal(new SystemMetadataEntry("INTENTION-format", "legacy", 1, 2), stored);
        Assert.Null(Metadata("delete", new SystemMetadataEntry("Intention-Format", "")));
        Assert.Equal(3ul, _fixture.State.IndexOf("system-metadata"));
        Assert.Null(Metadata("delete", new SystemMetadataEntry("intention-format", "")));
        Assert.Equal(3ul, _fixture.State.IndexOf("system-metadata"));
    }

    [Fact]
    public void Invalid_metadata_is_rejected()
    {
        Assert.Equal(new ApplyError("missing key on system metadata"), Metadata("upsert", new SystemMetadataEntry("", "x")));
        Assert.Equal(new ApplyError("invalid system metadata operation type: swap"), Metadata("swap", null));
        Assert.Throws<FatalApplyException>(() => Metadata("upsert", null));
        Assert.Equal(0ul, _fixture.State.IndexOf("system-metadata"));
    }

    [Fact]
    public void Federation_state_tracks_the_primary_and_local_indexes()
    {
        Assert.Equal(true, Federation("upsert", new FederationState { Datacenter = "dc1" }));
        Assert.Equal(true, Federation("upsert", new FederationState { Datacenter = "DC1", MeshGateways = [], PrimaryModifyIndex = 40 }));
        FederationState stored = Only(_fixture.State.Tables.Generic.Get(FederationCommands.Table));
        Assert.Equal(("DC1", 40ul, 1ul, 2ul), (stored.Datacenter, stored.PrimaryModifyIndex, stored.CreateIndex, stored.ModifyIndex));
        Assert.Equal(2ul, _fixture.State.IndexOf("federation-states"));
        Assert.Null(Federation("delete", new FederationState { Datacenter = "dc2" }));
        Assert.Equal(2ul, _fixture.State.IndexOf("federation-states"));
        Assert.Null(Federation("delete", new FederationState { Datacenter = "dc1" }));
        Assert.Equal(4ul, _fixture.State.IndexOf("federation-states"));
    }

    [Fact]
    public void Invalid_federation_state_is_rejected()
    {
        Assert.Equal(new ApplyError("missing datacenter on federation state"), Federation("upsert", new FederationState()));
        Assert.Equal(new ApplyError("invalid federation state operation type: swap"), Federation("swap", null));
        Assert.Throws<FatalApplyException>(() => Federation("delete", null));
    }

    [Fact]
    public void Intention_migration_bumps_three_indexes()
    {
        Assert.Null(Intention("delete-all"));
        Assert.Equal([1ul, 1ul, 1ul], _fixture.Rows("connect-intentions", "config-entries", "system-metadata"));
        Assert.Equal(
            new SystemMetadataEntry("intention-format", "config-entry", 1, 1),
            Only(_fixture.State.Tables.Generic.Get(SystemMetadataCommands.Table)));
    }

    [Fact]
    public void Legacy_intentions_are_retained_until_deleted()
    {
        _fixture.Store.Restore(new MemoryStream(StateWithIntentions(One, Two)));
        byte[] retained = _fixture.Snapshot();
        Assert.Equal(2, StateStreamText.Format(retained).Count(static r => r.Type == CommandType.Intention));
        _fixture.Index = 9;
        Assert.Null(Intention("delete", Two.ToUpperInvariant()));
        Assert.Equal(10ul, _fixture.State.IndexOf("connect-intentions"));
        Assert.Null(Intention("delete", Two));
        Assert.Equal(10ul, _fixture.State.IndexOf("connect-intentions"));
        Assert.Equal(1, StateStreamText.Format(_fixture.Snapshot()).Count(static r => r.Type == CommandType.Intention));
        Assert.Null(Intention("delete-all"));
        Assert.Equal(0, StateStreamText.Format(_fixture.Snapshot()).Count(static r => r.Type == CommandType.Intention));
    }

    [Theory]
    [InlineData("create")]
    [InlineData("update")]
    [InlineData("delete")]
    public void Legacy_intention_writes_are_rejected_after_migration(string op)
    {
        Intention("delete-all");
        Assert.Equal(
            new ApplyError("Legacy intention modifications are disabled after the config entry migration."), Intention(op, One));
    }

    [Fact]
    public void Invalid_intention_operations_return_Consul_errors()
    {
        Assert.Equal(new ApplyError("Invalid Intention operation 'upsert'"), Intention("upsert"));
        Assert.Equal(
            new ApplyError("state: IntentionMutation() is not allowed when intentions are not stored in config entries"),
            Intention("upsert", mutation: true));
        Intention("delete-all");
        Assert.Equal(new ApplyError("Invalid Intention mutation operation 'delete-all'"), Intention("delete-all", mutation: true));
    }

    [Fact]
    public void Signed_certificate_changes_nothing()
    {
        Assert.Equal(1ul, _fixture.ApplyRaw([(byte)CommandType.ConnectCaLeaf | 0x80, .. Map(("Op", "increment-index"))]));
        Assert.Equal(new ApplyError("Invalid CA operation 'sign'"), _fixture.ApplyRaw([(byte)CommandType.ConnectCaLeaf, .. Map(("Op", "sign"))]));
        Assert.Empty(_fixture.State.IndexRows());
    }

    [Fact]
    public void Everything_survives_a_snapshot()
    {
        var gateway = new FederationGateway(new Node { Name = "n1" }, StateFixture.Service("gw"), [StateFixture.Check("n1", "c"), null]);
        Federation("upsert", new FederationState
        {
            Datacenter = "dc2",
            MeshGateways = [gateway, new FederationGateway(null, null, null)],
            UpdatedAt = new GoTime(60_000_000_000, 123_456_789, 3600),
        });
        Intention("delete-all");
        byte[] saved = _fixture.Snapshot();
        _fixture.Store.Restore(new MemoryStream(saved));
        Assert.Equal(StateStreamText.Format(saved), StateStreamText.Format(_fixture.Snapshot()));
        Assert.Equal(saved, _fixture.Snapshot());
    }

    private static T Only<T>(ByteMap<T> table)
    {
        Assert.Equal(1, table.Count);
        ByteMapRange<T> rows = table.All();
        Assert.True(rows.MoveNext());
        return rows.Current.Value;
    }

    private object? Metadata(string op, SystemMetadataEntry? entry) => Apply(
        CommandType.SystemMetadata, writer => SystemMetadataRequestCodec.Write(writer, new SystemMetadataRequest { Op = op, Entry = entry }));

    private object? Federation(string op, FederationState? state) => Apply(
        CommandType.FederationState, writer => FederationStateRequestCodec.Write(writer, new FederationStateRequest { Op = op, State = state }));

    private object? Intention(string op, string? id = null, bool mutation = false) => Apply(CommandType.Intention, writer =>
    {
        writer.WriteMapHeader(3);
        writer.WriteKey("Intention"u8);
        if (id is null) writer.WriteNil();
        else writer.WriteRaw(Map(("ID", id)));
        writer.WriteKey("Mutation"u8);
        if (mutation) writer.WriteRaw(Map(("ID", "")));
        else writer.WriteNil();
        writer.WriteKey("Op"u8);
        writer.WriteString(op);
    });

    private object? Apply(CommandType type, BodyWriter write) => _fixture.ApplyRaw([(byte)type, .. Encoded(write)]);

    private static byte[] StateWithIntentions(params string[] ids)
    {
        byte[] header = Encoded(static writer =>
        {
            writer.WriteMapHeader(1);
            writer.WriteKey("LastIndex"u8);
            writer.WriteUInt64(9);
        });
        return [.. header, .. ids.SelectMany(static id => (byte[])[(byte)CommandType.Intention, .. Map(("ID", id), ("SourceName", "web"))])];
    }

    private static byte[] Map(params (string Key, string Value)[] pairs) => Encoded(writer =>
    {
        writer.WriteMapHeader(pairs.Length);
        foreach ((string key, string value) in pairs)
        {
            writer.WriteString(key);
            writer.WriteString(value);
        }
    });

    private static byte[] Encoded(BodyWriter write)
    {
        var output = new ArrayBufferWriter<byte>();
        write(new MsgPackWriter(output));
        return output.WrittenSpan.ToArray();
    }

    private delegate void BodyWriter(MsgPackWriter writer);
}
