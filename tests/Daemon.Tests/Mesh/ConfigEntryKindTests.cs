using System.Buffers;
using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>Checks that the declaration of every config entry kind is complete.</summary>
public sealed class ConfigEntryKindTests
{
    /// <summary>The ACL rules of the tokens that try to read and write an entry named <c>a</c>.</summary>
    private static readonly (string Token, string Rules)[] s_tokens =
    [
        ("none", ""),
        ("service-read", """service "a" { policy = "read" intentions = "deny" }"""),
        ("service-write", """service "a" { policy = "write" intentions = "deny" }"""),
        ("intention-write", """service "a" { policy = "deny" intentions = "write" }"""),
        ("mesh-read", """ mesh = "read" """),
        ("mesh-write", """ mesh = "write" """),
    ];

    private const string AnyToken = "none service-read service-write intention-write mesh-read mesh-write";
    private const string ServiceReaders = "service-read service-write";
    private const string MeshReaders = "mesh-read mesh-write";

    /// <summary>The tokens that may read and write each kind, in the order in which replication requests the kinds.</summary>
    private static readonly (string Kind, string Readers, string Writers)[] s_permissions =
    [
        ("service-defaults", ServiceReaders, "service-write"),
        ("proxy-defaults", AnyToken, "mesh-write"),
        ("service-router", ServiceReaders, "service-write"),
        ("service-splitter", ServiceReaders, "service-write"),
        ("service-resolver", ServiceReaders, "service-write"),
        ("ingress-gateway", ServiceReaders, "mesh-write"),
        ("terminating-gateway", ServiceReaders, "mesh-write"),
        ("service-intentions", "intention-write", "intention-write"),
        ("mesh", AnyToken, "mesh-write"),
        ("api-gateway", ServiceReaders, "mesh-write"),
        ("http-route", MeshReaders, "mesh-write"),
        ("tcp-route", MeshReaders, "mesh-write"),
        ("inline-certificate", MeshReaders, "mesh-write"),
        ("file-system-certificate", MeshReaders, "mesh-write"),
        ("jwt-provider", "service-write " + MeshReaders, "mesh-write"),
        ("exported-services", MeshReaders, "mesh-write"),
        ("bound-api-gateway", ServiceReaders, ""),
    ];

    public static TheoryData<string> Kinds => [.. ConfigEntryKinds.All];

    [Fact]
    public void Every_constant_and_record_belongs_to_one_kind()
    {
        IEnumerable<string> constants = typeof(ConfigEntryKinds).GetFields().Select(static field => (string)field.GetValue(null)!);
        Assert.Equal(constants.Except([ConfigEntryKinds.Global, ConfigEntryKinds.Wildcard]), ConfigEntryKinds.All);
        Assert.Equal(
            typeof(IConfigEntry).Assembly.GetTypes().Where(static type => type.IsClass && type.IsAssignableTo(typeof(IConfigEntry))).ToHashSet(),
            ConfigEntryKinds.All.Select(static kind => Create(kind).GetType()).ToHashSet());
    }

    [Fact]
    public void Kinds_after_those_of_consul_1_10_declare_a_state_level() =>
        Assert.Equal(s_permissions.Take(9).Select(static row => row.Kind), ConfigEntryKinds.Original);

    [Fact]
    public void Every_kind_has_its_acl_rules() => Assert.Equal(s_permissions, ConfigEntryKinds.All.Select(static kind => (
        kind,
        FindTokens(authorizer => ConfigEntryAuthorization.MayRead(authorizer, kind, "a")),
        FindTokens(authorizer => ConfigEntryAuthorization.MayWrite(authorizer, Create(kind))))));

    [Fact]
    public void Kind_without_acl_rules_is_denied() => Assert.False(ConfigEntryAuthorization.MayRead(Authorizer.ManageAll, "unknown", "a"));

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Entry_round_trips_through_msgpack(string kind)
    {
        IConfigEntry entry = Create(kind).WithIndexes(1, 2);
        var buffer = new ArrayBufferWriter<byte>();
        ConfigEntryCodec.Write(new MsgPackWriter(buffer), entry);
        var reader = new MsgPackReader(buffer.WrittenSpan);
        Assert.Equal(entry, ConfigEntryCodec.Read(ref reader, kind));
        Assert.False(reader.Failed);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Entry_round_trips_through_json_and_equals_no_other_kind(string kind)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer)) ConfigEntryJson.Write(writer, Create(kind));
        Assert.True(ConfigEntryInput.TryRead(buffer.WrittenMemory, out IConfigEntry? decoded, out string error), error);
        Assert.Equal([kind], ConfigEntryKinds.All.Where(other => ConfigEntryRules.Same(decoded, Create(other))));
    }

    private static IConfigEntry Create(string kind) => ConfigEntryRules.Create(kind, "a")!;

    private static string FindTokens(Func<Authorizer, bool> isAllowed) =>
        string.Join(' ', s_tokens.Where(token => isAllowed(TestAuthorizers.Create(token.Rules))).Select(static token => token.Token));
}
