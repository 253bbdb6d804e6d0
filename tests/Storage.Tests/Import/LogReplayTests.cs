using Consul.Fast.Consensus;
using Consul.Fast.Storage.Import.Core;
using Consul.Fast.Storage.State;
using static Consul.Fast.Storage.Tests.Import.ConsulCommands;

namespace Consul.Fast.Storage.Tests.Import;

/// <summary>The replay rejects what the state machine would ignore, and follows the rules of Consul's version.</summary>
public sealed class LogReplayTests
{
    private const string Node = """ "ID":"82161e1c-f6ee-10f4-4995-173320092809","Address":"10.0.0.1" """;

    [Theory]
    [InlineData(46, "{}", "unknown command type 46")]
    [InlineData(58, "{}", "unknown command type 58")]
    [InlineData(2, """{"Op":"swap","DirEnt":{"Key":"k"}}""", "unknown operation \"swap\"")]
    [InlineData(2, """{"Op":"set","DirEnt":{"Key":"k","Owner":"a"}}""", "unknown field \"Owner\"")]
    [InlineData(2, """{"Op":"set","DirEnt":{"Key":"k","Namespace":"other"}}""", "unknown field \"Namespace\"")]
    [InlineData(2, "[1]", "cannot be decoded")]
    [InlineData(3, """{"Op":"renew","Session":{}}""", "unknown operation \"renew\"")]
    [InlineData(8, """{"Ops":[{"KV":{"Verb":"swap","DirEnt":{"Key":"k"}}}]}""", "unknown operation \"swap\"")]
    [InlineData(8, """{"Ops":[{"Check":{"Verb":"pass","Check":{}}}]}""", "unknown operation \"pass\"")]
    [InlineData(8, """{"Ops":[{"Queue":{"Verb":"push"}}]}""", "unknown field \"Queue\"")]
    [InlineData(17, """{"Tokens":[{"SecretID":"s","OnlyFrom":"10.0.0.0/8"}]}""", "unknown field \"OnlyFrom\"")]
    [InlineData(17, """{"Tokens":[{"Name":"a"},{"Name":"b","OnlyFrom":"10.0.0.0/8"}]}""", "unknown field \"OnlyFrom\"")]
    [InlineData(17, """{"Tokens":[{"ServiceIdentities":[{"ServiceName":"web","Name":"a"}]}]}""", "unknown field \"Name\"")]
    [InlineData(17, """{"Name":"a","Tokens":[{}]}""", "unknown field \"Name\"")]
    [InlineData(27, """{"AuthMethods":[{"TokenNameFormat":"a","OnlyFrom":"x"}]}""", "unknown field \"OnlyFrom\"")]
    [InlineData(21 + 128, """{"Op":"revoke"}""", "unknown operation \"revoke\"")]
    [InlineData(31, """{"Op":"upsert"}""", "lacks a required field")]
    public void Unknown_content_is_rejected_with_its_entry(int type, string body, string error) =>
        AssertRejected(Encode(type, body), error);

    [Theory]
    [InlineData("later-kind", """{"Op":"upsert","Entry":{"Name":"a"}}""", "unknown config entry kind \"later-kind\"")]
    [InlineData("service-defaults", """{"Op":"merge","Entry":{"Name":"a"}}""", "unknown operation \"merge\"")]
    [InlineData("service-intentions", """{"Op":"upsert","Entry":{"Name":"a","Sources":[{"Name":"b","OnlyFrom":"x"}]}}""", "\"OnlyFrom\"")]
    public void Unknown_content_of_a_config_entry_is_rejected(string kind, string request, string error) =>
        AssertRejected(EncodeEntry(kind, request), error);

    /// <summary>The first has field 30 in the peering of a write, and the second has field 3 in a deletion.</summary>
    [Theory]
    [InlineData("230a06120170f00101", "unknown protobuf field 1.30")]
    [InlineData("240a01701a0178", "unknown protobuf field 3")]
    public void Unknown_field_of_a_peering_command_is_rejected(string command, string error) =>
        AssertRejected(Convert.FromHexString(command), error);

    [Fact]
    public void Unknown_extensions_are_rejected() => Assert.Throws<InvalidDataException>(
        () => new LogReplay(null, null).Apply(new LogEntry(1, 1, EntryType.Command, Encode(2, "{}"), new byte[] { 0xff })));

    [Fact]
    public void Skippable_commands_and_unset_fields_pass()
    {
        StateTables state = Replay(
            "1.21.4", Encode(45 + 128, "{}"), Encode(58 + 128, "{}"), [41 + 128, 0xc0],
            Encode(2, """{"Op":"set","DirEnt":{"Key":"k","Owner":"","Partition":"default","Extra":{"On":false}}}"""));
        Assert.NotNull(state.Kv.Get("k"u8));
    }

    [Fact]
    public void Names_of_tokens_are_dropped_with_a_warning()
    {
        var replay = new LogReplay(snapshot: null, version: null);
        byte[] method = Encode(27, """{"AuthMethods":[{"Name":"jobs","Type":"jwt","TokenNameFormat":"${auth_method_name}"}]}""");
        byte[] token = Encode(17, """
            {"Tokens":[{"AccessorID":"bbbbbbbb-0000-0000-0000-000000000001","SecretID":"s","AuthMethod":"jobs","Name":"jobs"}]}
            """);
        replay.Apply(new LogEntry(1, 1, EntryType.Command, method));
        replay.Apply(new LogEntry(2, 1, EntryType.Command, token));
        Assert.Equal(1, replay.Capture().Tables.Generic.Get(AclTables.Tokens).Count);
        Assert.Equal(
            ["auth methods: dropped unsupported fields: TokenNameFormat", "tokens: dropped unsupported fields: Name"], replay.Warnings);
    }

    [Theory]
    [InlineData("1.13.9", 0)]
    [InlineData("1.14.0", 1)]
    public void Transaction_with_get_or_empty_depends_on_the_version(string version, int keys) => Assert.Equal(keys, Replay(
        version,
        Encode(8, """{"Ops":[{"KV":{"Verb":"get-or-empty","DirEnt":{"Key":"a"}}},{"KV":{"Verb":"set","DirEnt":{"Key":"b"}}}]}"""))
        .Kv.Count);

    [Theory]
    [InlineData("1.10.11", 0)]
    [InlineData("1.11.4", 1)]
    public void Node_that_changes_its_case_depends_on_the_version(string version, int services) => Assert.Equal(services, Replay(
        version, Encode(0, "{" + Node + ""","Node":"a","Service":{"ID":"web","Service":"web"}}"""),
        Encode(0, "{" + Node + ""","Node":"A"}""")).Services.Count);

    [Fact]
    public void No_other_log_has_the_rules() => Assert.Equal(default, new StateEdit(StateTables.Empty).Rules);

    private static void AssertRejected(byte[] command, string error)
    {
        string message = Assert.Throws<InvalidDataException>(() => Replay("1.21.4", command)).Message;
        Assert.StartsWith("entry 1 of the log ", message, StringComparison.Ordinal);
        Assert.Contains(error, message, StringComparison.Ordinal);
    }
}
