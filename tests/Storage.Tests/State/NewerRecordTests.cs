using System.Buffers;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Inspection;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Tests snapshots and log entries written by newer Consul versions.</summary>
public sealed class NewerRecordTests : IDisposable
{
    private readonly StateFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Unsupported_kinds_and_fields_produce_warnings()
    {
        IReadOnlyList<string> warnings = Restore(
            (22, static w => w.WriteBytes(Bytes(inner =>
            {
                inner.WriteString("control-plane-request-limit");
                inner.WriteMapHeader(1);
                inner.WriteKey("Entry"u8);
                Texts(inner, ("Kind", "control-plane-request-limit"), ("Name", "x{0}"));
            }))),
            (17, static w =>
            {
                w.WriteMapHeader(3);
                w.WriteKey("AccessorID"u8);
                w.WriteString("11111111-0000-0000-0000-000000000001");
                w.WriteKey("SecretID"u8);
                w.WriteString("s");
                w.WriteKey("TemplatedPolicies"u8);
                w.WriteArrayHeader(2);
                Texts(w, ("TemplateID", "1"), ("TemplateName", "builtin/dns"));
                Texts(w, ("TemplateID", "2"), ("TemplateName", "builtin/later"));
            }
        ),
            (31, static w => Texts(w, ("Key", "server-management-token"), ("Value", "secret"))));
        Assert.Equal(
            [
                "skipped config entry control-plane-request-limit/x{0}: kind not supported",
                "token 11111111-0000-0000-0000-000000000001: templated policy builtin/later not supported, its permissions are missing",
            ],
            warnings);
        Assert.Equal(
            [CommandType.AclTokenSet], StateStreamText.Format(_fixture.Snapshot()).Select(static r => r.Type).Where(static t => t is not
            (CommandType.Index or CommandType.ChunkingState)));
    }

    [Theory]
    [InlineData(34, "Unrecognized msg type 34")]
    [InlineData(35, "a record of type 35 cannot be decoded")]
    [InlineData(42, "a record of type 42 cannot be decoded")]
    [InlineData(65, "msg type <65> is a Consul Enterprise log entry. Consul CE cannot restore it")]
    public void Records_that_cannot_be_skipped_safely_fail_the_restore(byte type, string error) =>
        Assert.StartsWith(error, Assert.Throws<InvalidDataException>(() => Restore((type, static w => w.WriteMapHeader(0)))).Message);

    [Fact]
    public void Resources_are_skipped_except_those_of_the_catalog()
    {
        Assert.Equal(["skipped 2 resources of the type hcp.Link: not supported"], Restore(Resource("hcp"u8), Resource("hcp"u8)));
        Assert.StartsWith("this snapshot holds a v2 catalog", Assert.Throws<InvalidDataException>(() => Restore(Resource("catalog"u8))).Message);

        static (byte, Action<MsgPackWriter>) Resource(ReadOnlySpan<byte> group)
        {
            byte[] resource = Field(1, [.. Field(2, "name"u8), .. Field(3, [.. Field(1, group), .. Field(3, "Link"u8)])]);
            return (42, writer => writer.WriteBytes(resource));
        }

        static byte[] Field(int number, ReadOnlySpan<byte> value) => [(byte)((number << 3) | 2), (byte)value.Length, .. value];
    }

    [Fact]
    public void A_log_verifier_checkpoint_changes_nothing()
    {
        byte[] before = _fixture.Snapshot();
        Assert.Null(_fixture.ApplyRaw([41, 0x80]));
        Assert.Equal(before, _fixture.Snapshot());
    }

    private static byte[] Bytes(Action<MsgPackWriter> write)
    {
        var output = new ArrayBufferWriter<byte>();
        write(new MsgPackWriter(output));
        return output.WrittenSpan.ToArray();
    }

    private static void Texts(MsgPackWriter writer, params (string Key, string Value)[] pairs)
    {
        writer.WriteMapHeader(pairs.Length);
        foreach ((string key, string value) in pairs)
        {
            writer.WriteString(key);
            writer.WriteString(value);
        }
    }

    private IReadOnlyList<string> Restore(params (byte Type, Action<MsgPackWriter> Write)[] records)
    {
        var output = new ArrayBufferWriter<byte>();
        new MsgPackWriter(output).WriteMapHeader(0);
        foreach ((byte type, Action<MsgPackWriter> write) in records)
        {
            output.Write([type]);
            write(new MsgPackWriter(output));
        }

        _fixture.Store.Restore(new MemoryStream(output.WrittenSpan.ToArray()));
        return ScratchState.Restore(new MemoryStream(output.WrittenSpan.ToArray())).Warnings;
    }
}
