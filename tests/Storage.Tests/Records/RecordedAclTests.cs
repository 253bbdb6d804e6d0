using System.Buffers;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Tests.Records;

/// <summary>Checks that ACL messages from the log and snapshot of real Consul servers decode and re-encode to the same bytes.</summary>
public sealed class RecordedAclTests
{
    private const string Commands = "acl-commands.txt";
    private const string LegacyCommands = "acl-legacy-commands.txt";
    private const string Snapshot = "acl-snapshot.txt";

    private static readonly Dictionary<CommandType, Func<byte[], byte[]?>> s_commands = new()
    {
        [CommandType.AclLegacy] = Codec(LegacyAclRequestCodec.Write, LegacyAclRequestCodec.Read),
        [CommandType.AclBootstrap] = Codec(AclBootstrapRequestCodec.Write, AclBootstrapRequestCodec.Read),
        [CommandType.AclTokenSet] = Codec(AclTokenSetRequestCodec.Write, AclTokenSetRequestCodec.Read),
        [CommandType.AclTokenDelete] = Codec(AclTokenDeleteRequestCodec.Write, AclTokenDeleteRequestCodec.Read),
        [CommandType.AclPolicySet] = Codec(AclPolicySetRequestCodec.Write, AclPolicySetRequestCodec.Read),
        [CommandType.AclPolicyDelete] = Codec(AclPolicyDeleteRequestCodec.Write, AclPolicyDeleteRequestCodec.Read),
        [CommandType.AclRoleSet] = Codec(AclRoleSetRequestCodec.Write, AclRoleSetRequestCodec.Read),
        [CommandType.AclBindingRuleSet] = Codec(AclBindingRuleSetRequestCodec.Write, AclBindingRuleSetRequestCodec.Read),
        [CommandType.AclAuthMethodSet] = Codec(AclAuthMethodSetRequestCodec.Write, AclAuthMethodSetRequestCodec.Read),
        [CommandType.AclAuthMethodDelete] = Codec(AclAuthMethodDeleteRequestCodec.Write, AclAuthMethodDeleteRequestCodec.Read),
    };

    private static readonly Dictionary<CommandType, Func<byte[], byte[]?>> s_records = new()
    {
        [CommandType.AclTokenSet] = Codec(AclTokenCodec.Write, AclTokenCodec.Read),
        [CommandType.AclPolicySet] = Codec(AclPolicyCodec.Write, AclPolicyCodec.Read),
        [CommandType.AclRoleSet] = Codec(AclRoleCodec.Write, AclRoleCodec.Read),
        [CommandType.AclBindingRuleSet] = Codec(AclBindingRuleCodec.Write, AclBindingRuleCodec.Read),
        [CommandType.AclAuthMethodSet] = Codec(AclAuthMethodCodec.Write, AclAuthMethodCodec.Read),
    };

    [Theory]
    [InlineData(Commands, 21)]
    [InlineData(LegacyCommands, 6)]
    [InlineData(Snapshot, 10)]
    public void Recorded_messages_round_trip(string file, int count)
    {
        byte[][] messages = [.. Recorded(file).Where(static message => (CommandType)message[0] != CommandType.Index)];
        Assert.Equal(count, messages.Length);
        foreach (byte[] message in messages)
        {
            byte[]? written = (file == Snapshot ? s_records : s_commands)[(CommandType)message[0]](message[1..]);
            Assert.NotNull(written);
            // An auth method's config is a free-form map, which Consul encodes in random order.
            Assert.Equal(MsgPackText.Format(message.AsSpan(1)), MsgPackText.Format(written));
            Assert.Equal(message.Length - 1, written.Length);
            if ((CommandType)message[0] != CommandType.AclAuthMethodSet) Assert.Equal(message[1..], written);
        }
    }

    private static IEnumerable<byte[]> Recorded(string file) =>
        from line in File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Vectors", file))
        where line.StartsWith("H ", StringComparison.Ordinal)
        select Convert.FromHexString(line[2..]);

    /// <summary>Returns a function that decodes and re-encodes a message, or returns null if decoding fails.</summary>
    private static Func<byte[], byte[]?> Codec<T>(MsgPackCollections.ItemWriter<T> write, MsgPackCollections.ItemReader<T> read) => body =>
    {
        var reader = new MsgPackReader(body);
        T value = read(ref reader);
        if (reader.Failed || !reader.AtEnd) return null;
        var output = new ArrayBufferWriter<byte>();
        write(new MsgPackWriter(output), value);
        return output.WrittenSpan.ToArray();
    };
}
