using System.Buffers;
using System.Text.Json;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State.Downgrade;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>
/// Checks that converting records from newer Consul versions, written here as JSON, never grants more access than the originals did. The
/// target is state level 0 unless a test sets another.
/// </summary>
public sealed class DowngradeTests : IDisposable
{
    private const string Id = "11111111-0000-0000-0000-000000000001";
    private const string Jwt = """ "JWT":{"Providers":[{"Name":"okta"}]} """;

    private readonly StateFixture _fixture = new();
    private int _level;

    public void Dispose() => _fixture.Dispose();

    [Theory]
    [InlineData("""{"Name":"web","Peer":"p","Action":"allow"},{"Name":"*","Action":"deny"}""", "*=deny")]
    [InlineData("""{"Name":"web","Peer":"p","Action":"deny"},{"Name":"web","Peer":"","Action":"allow"}""", "web=allow")]
    [InlineData("""{"Name":"*","Peer":"p","Action":"allow"}""", null)]
    [InlineData("""{"Name":"web","Partition":"default","Action":"allow"}""", "web=allow")]
    [InlineData("""{"Name":"web","Action":"allow"},{"Name":"web","Future":1,"Action":"allow"},{"Name":"*","Action":"allow"}""", "web=deny *=allow")]
    public void Sources_that_are_not_plain_local_services_allow_nothing(string sources, string? expected)
    {
        Restore(Entry("service-intentions", $""" "Sources":[{sources}] """));
        Assert.Equal(expected, DescribeIntentions());
    }

    [Theory]
    [InlineData("""{"Action":"allow","HTTP":{"Header":[{"Name":"x","Contains":"a"}]}}""", "deny")]
    [InlineData("""{"Action":"allow","HTTP":{"Header":[{"Name":"x","Contains":"a"}]}},{"Action":"allow","HTTP":{"PathPrefix":"/b"}}""", "allow:/b")]
    [InlineData("""{"Action":"allow","HTTP":{"PathPrefix":"/a"},""" + Jwt + """},{"Action":"allow","HTTP":{"PathPrefix":"/"}}""", "deny:/a,allow:/")]
    [InlineData("""{"Action":"deny","HTTP":{"Header":[{"Name":"x","Exact":"a","IgnoreCase":true}]}}""", "deny:/")]
    [InlineData("""{"Action":"deny","HTTP":{"PathPrefix":"/a","Header":[{"Name":"x","Contains":"a","Invert":true},{"Name":"y","Present":true}]}}""", "deny:/a+y")]
    [InlineData("""{"Action":"deny","HTTP":{"PathPrefix":"/a","Future":true}}""", "deny:/")]
    [InlineData("""{"Action":"allow","JWT":null,"HTTP":{"PathPrefix":"/a","Header":[{"Name":"x","Exact":"a","Contains":"","IgnoreCase":false}]}}""", "allow:/a+x")]
    public void Allow_permissions_are_removed_and_deny_permissions_are_widened(string permissions, string expected)
    {
        Restore(Entry("service-intentions", $$""" "Sources":[{"Name":"web","Permissions":[{{permissions}}]},{"Name":"*","Action":"allow"}] """));
        Assert.Equal($"web={expected} *=allow", DescribeIntentions());
    }

    [Fact]
    public void Jwt_requirement_of_an_entry_denies_all_callers()
    {
        IReadOnlyList<string> warnings = Restore(Entry("service-intentions", Jwt + ""","Hash":7,"Sources":[{"Name":"web","Action":"allow"}] """));
        Assert.Equal("web=deny *=deny", DescribeIntentions());
        Assert.Equal(
            [
                "service-intentions config entries: dropped unsupported fields: JWT",
                "config entry service-intentions/db: all callers are now denied (unsupported: JWT)",
            ],
            warnings);
    }

    [Theory]
    [InlineData(""" "TLS":{"Enabled":false},"Defaults":{"MaxConnections":1} """, "", "plain own")]
    [InlineData(""" "TLS":{"Enabled":true} """, "", "own")]
    [InlineData(""" "TLS":{"SDS":{"ClusterName":"c"}} """, "", "own")]
    [InlineData(""" "ExtAuthz":{"Enabled":true} """, "", "")]
    [InlineData(""" "Hash":1 """, """ ,"TLS":{"SDS":{"ClusterName":"c"}} """, "own")]
    [InlineData(""" "Hash":1 """, """ ,"Future":true """, "own")]
    [InlineData(""" "Hash":1 """, """ ,"MaxRequestHeadersKB":96 """, "plain own")]
    public void Api_gateway_keeps_no_listener_that_would_lose_its_TLS(string gateway, string listener, string expected)
    {
        _level = StateFeature.SupportedLevel;
        Restore(Entry("api-gateway", $$$"""
            {{{gateway}}},"Listeners":[{"Name":"plain","Port":1,"Protocol":"http"{{{listener}}} },
            {"Name":"own","Port":2,"Protocol":"http","TLS":{"Certificates":[{"Kind":"inline-certificate","Name":"c"}],"SDS":{"ClusterName":"c"} } }]
            """));
        var restored = (ApiGatewayConfigEntry)_fixture.State.ConfigEntry("api-gateway", "db", watches: null).Value!;
        Assert.Equal(expected, string.Join(' ', restored.Listeners!.Select(static each => each.Name)));
    }

    [Theory]
    [InlineData(""" "Matches":[{"Headers":[{"Match":"present","Name":"x","Invert":true}]}],"Services":[{"Name":"a"}] """, "")]
    [InlineData(""" "Matches":[{"Headers":[{"Match":"present","Name":"x","Invert":true}]},{"Method":"GET"}],"Services":[{"Name":"a"}] """, "GET>a")]
    [InlineData(""" "Matches":[{"Method":"GET","Headers":[{"Match":"present","Name":"x","Invert":false}]}],"Services":[{"Name":"a"}] """, "GET>a")]
    [InlineData(""" "Filters":{"ExtAuthz":{"Enabled":true}},"Services":[{"Name":"a"}] """, ">")]
    [InlineData(""" "Services":[{"Name":"a"},{"Name":"b","TLS":{"SDS":{"ClusterName":"c"}}}] """, ">")]
    [InlineData(""" "Services":[{"Name":"a","Limits":{"MaxConnections":1}}] """, ">a")]
    public void Http_route_serves_no_request_that_it_excluded(string rule, string expected)
    {
        _level = StateFeature.SupportedLevel;
        Restore(Entry("http-route", $$""" "Rules":[{{{rule}}}] """));
        Assert.Equal(expected, string.Concat(Restored<HttpRouteConfigEntry>("http-route").Rules!.Select(static rule =>
            $"{string.Concat((rule.Matches ?? []).Select(static match => match.Method))}>{string.Concat((rule.Services ?? []).Select(static each => each.Name))}")));
    }

    [Fact]
    public void Content_of_Consul_2_is_skipped_and_named()
    {
        _level = StateFeature.SupportedLevel;
        IReadOnlyList<string> warnings = Restore(
            Record((CommandType)45, """{"Policy":{"a":true}}"""), Entry("rate-limit", """ "Hash":1 """),
            Entry("tcp-route", """ "Services":[{"Name":"a","TLS":{"SDS":{"ClusterName":"c"}}}] """));
        Assert.Equal(
            [
                "skipped the feature gates: not supported", "skipped config entry rate-limit/db: kind not supported",
                "tcp-route config entries: dropped unsupported fields: TLS", "config entry tcp-route/db: removed the service (unsupported: TLS)",
            ],
            warnings);
        Assert.Null(Restored<TcpRouteConfigEntry>("tcp-route").Services);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    [InlineData(4)]
    public void Default_of_the_named_ports_becomes_the_port_at_every_level(int level)
    {
        _level = level;
        IReadOnlyList<string> warnings = Restore(Record(CommandType.Register, """
            {"Node":"n","Address":"a","Service":{"ID":"web","Service":"web","Port":0,"Ports":[{"Name":"a","Port":1},{"Name":"b","Port":2,"Default":true}]}}
            """));
        NodeService service = _fixture.State.NodeService("n", "web")!;
        Assert.Equal((2, level == 4 ? 2 : null), (service.Port, service.Ports?.Count));
        Assert.Equal(level == 4 ? [] : ["registrations: dropped unsupported fields: Ports"], warnings);
    }

    [Fact]
    public void Redirect_to_a_peer_resolves_to_no_local_instance()
    {
        Restore(Entry("service-resolver", """ "Redirect":{"Service":"other","Peer":"p"} """));
        ServiceResolverConfigEntry resolver = Restored<ServiceResolverConfigEntry>("service-resolver");
        Assert.Null(resolver.Redirect);
        Assert.Equal((resolver.DefaultSubset, "Service.ID == \"\""), resolver.Subsets!.Select(static s => (s.Key, s.Value.Filter)).Single());
    }

    [Fact]
    public void Failover_targets_are_not_replaced_by_the_wildcard()
    {
        Restore(Entry("service-resolver", """
            "Subsets":{"a":{},"b":{}},"Failover":{"a":{"Targets":[{"Peer":"p"}]},"b":{"Datacenters":["dc2"]},"*":{"Datacenters":["dc3"]}}
            """));
        Assert.Equal("b", Assert.Single(Restored<ServiceResolverConfigEntry>("service-resolver").Failover!).Key);
    }

    [Fact]
    public void Upstreams_and_queries_for_peers_are_removed()
    {
        Restore(
            Entry("service-defaults", """ "UpstreamConfig":{"Overrides":[{"Name":"a","Peer":"p"},{"Name":"b"}]} """),
            Record(CommandType.Register, """
                {"Node":"n","Service":{"ID":"s","Service":"s","Proxy":{"Upstreams":[{"DestinationName":"a","DestinationPeer":"p"},{"DestinationName":"b"}]}}}
                """),
            Record(CommandType.Register, """{"Node":"n","Service":{"ID":"imported","Service":"s","PeerName":"p"}}"""),
            Record(CommandType.PreparedQuery, """{"ID":"11111111-0000-0000-0000-000000000001","Service":{"Service":"a","Peer":"p"}}"""),
            Record(CommandType.PreparedQuery, """{"ID":"11111111-0000-0000-0000-000000000002","Service":{"Service":"b","Peer":""}}"""));
        Assert.Equal("b", Assert.Single(Restored<ServiceConfigEntry>("service-defaults").UpstreamConfig!.Overrides!)!.Name);
        Assert.Equal("b", Assert.Single(_fixture.State.NodeService("n", "s")!.Proxy.Upstreams!).DestinationName);
        Assert.Null(_fixture.State.NodeService("n", "imported"));
        Assert.Equal("b", Assert.Single(_fixture.State.PreparedQueries(null).Value).Service.Service);
    }

    [Fact]
    public void Listener_that_would_lose_its_tls_is_removed()
    {
        Restore(Entry("ingress-gateway", """
            "Listeners":[{"Port":1,"Protocol":"tcp","TLS":{"Enabled":true},"Services":[{"Name":"a"}]},
                         {"Port":2,"Protocol":"tcp","TLS":{"Enabled":false},"Services":[{"Name":"b"}]}]
            """));
        Assert.Equal(2, Assert.Single(Restored<IngressGatewayConfigEntry>("ingress-gateway").Listeners!).Port);
    }

    [Fact]
    public void Each_unknown_field_that_is_set_is_named_once_per_kind()
    {
        IReadOnlyList<string> warnings = Restore(
            Record(CommandType.Register, """{"Node":"a","Rack":{"Row":"x"},"PeerName":"","NodeMeta":{"Peer":"user data"}}"""),
            Record(CommandType.Register, """{"Node":"b","Rack":{"Row":"y"},"Unset":{"A":0,"B":[],"C":null}}"""),
            Record(CommandType.Kvs, """{"Key":"k","Future":true}"""),
            Entry("proxy-defaults", """ "Hash":7,"AccessLogs":{"Enabled":true},"Config":{"free":{"form":1}} """, "global"),
            Entry("service-defaults", """ "Hash":7 """));
        Assert.Equal(
            [
                "keys: dropped unsupported fields: Future", "proxy-defaults config entries: dropped unsupported fields: AccessLogs",
                "registrations: dropped unsupported fields: Rack",
            ],
            warnings);
        Assert.NotNull(_fixture.Get("k"));
    }

    [Fact]
    public void Level_1_keeps_a_peer_source_beside_the_local_source_of_the_same_name()
    {
        _level = 1;
        IReadOnlyList<string> warnings = Restore(Entry("service-intentions", """
            "Sources":[{"Name":"web","Peer":"p","Action":"deny"},{"Name":"web","Action":"allow"},{"Name":"x","Future":1,"Action":"allow"}]
            """));
        Assert.Equal("web=deny web=allow x=deny", DescribeIntentions());
        Assert.Equal("p", Restored<ServiceIntentionsConfigEntry>("service-intentions").Sources![0].Peer);
        Assert.Equal("service-intentions config entries: dropped unsupported fields: Future", warnings[0]);
    }

    [Fact]
    public void Unknown_field_inside_a_supported_jwt_requirement_denies()
    {
        const string Future = """ "JWT":{"Providers":[{"Name":"okta","Future":1}]} """;
        _level = 1;
        Restore(Entry("service-intentions", Future + ""","Sources":[{"Name":"web","Action":"allow"}] """));
        Assert.Equal("web=deny *=deny", DescribeIntentions());
        Restore(Entry("service-intentions", """ "Sources":[{"Name":"web","Permissions":[{"Action":"allow","HTTP":{"PathPrefix":"/a"},"""
            + Future + """},{"Action":"allow","HTTP":{"PathPrefix":"/"}}]}] """));
        Assert.Equal("web=deny:/a,allow:/", DescribeIntentions());
    }

    [Fact]
    public void Level_of_a_snapshot_is_that_of_its_content()
    {
        byte[] own = Record(CommandType.SystemMetadata, """{"Key":"state-level","Value":"1"}""");
        Assert.Equal(default, SnapshotLevel.Measure(new MemoryStream([0x80, .. own, .. Entry("service-defaults", """ "Hash":7 """)])));
        SnapshotLevel level = SnapshotLevel.Measure(new MemoryStream([0x80, .. Entry("service-defaults", """ "MaxInboundConnections":7 """)]));
        Assert.Equal((1, 1, 1), (level.Highest.Level, level.Required.Level, level.Replicated.Level));
        Assert.Empty(Restore(own));
        Assert.Equal(0, _fixture.State.Level);
    }

    [Fact]
    public void Entries_of_newer_kinds_are_retained_only_at_level_1()
    {
        byte[] route = Entry("tcp-route", """ "Services":[{"Name":"web"}] """);
        Assert.Equal(["skipped config entry tcp-route/db: needs state level 1"], Restore(route));
        Assert.Null(_fixture.State.ConfigEntry("tcp-route", "db", watches: null).Value);
        _level = 1;
        Assert.Empty(Restore(route));
        Assert.NotNull(_fixture.State.ConfigEntry("tcp-route", "db", watches: null).Value);
    }

    [Theory]
    [InlineData("operator = \"write\" # mesh = \"read\"\nmesh = \"read\"", "operator = \"write\" # mesh = \"read\"\noperator = \"deny\"\noperator = \"deny\"\n")]
    [InlineData("""{"peering": "deny","operator":"write"} """, """{"operator":"deny","operator":"write","operator":"deny"}""")]
    [InlineData("mesh = \"write\"", "mesh = \"write\"")]
    public void Restricting_mesh_rule_becomes_an_operator_rule_that_denies(string rules, string expected)
    {
        IReadOnlyList<string> warnings = Restore(Record(
            CommandType.AclPolicySet, $$"""{"ID":"{{Id}}","Name":"p","Rules":"{{JsonEncodedText.Encode(rules)}}"}"""));
        Assert.Equal(expected, _fixture.State.AclPolicy(Id, null).Value!.Rules);
        Assert.Equal(rules == expected ? 0 : 1, warnings.Count);
    }

    [Fact]
    public void Templated_policies_and_their_binding_rules_are_retained_only_at_level_1()
    {
        byte[][] records =
        [
            Record(CommandType.AclRoleSet, $$"""{"ID":"{{Id}}","Name":"r","TemplatedPolicies":[{"TemplateName":"builtin/dns"}]}"""),
            Record(CommandType.AclBindingRuleSet, $$"""{"ID":"{{Id}}","AuthMethod":"m","BindType":"policy","BindName":"p"}"""),
        ];
        Assert.Equal(
            [
                "skipped 1 binding rules that need state level 1", "roles: dropped unsupported fields: TemplatedPolicies",
                "role \"r\": lost the permissions of its templated policies (unsupported: TemplatedPolicies)",
            ],
            Restore(records));
        _level = 1;
        Assert.Empty(Restore(records));
        Assert.Single(_fixture.State.AclRole(Id, null).Value!.TemplatedPolicies!);
    }

    [Fact]
    public void Session_check_that_is_no_longer_updated_is_critical()
    {
        Restore(Record(CommandType.Register, """
            {"Node":"n","Check":{"Node":"n","CheckID":"c","Type":"session","Status":"passing","Definition":{"SessionName":"s"}}}
            """));
        Assert.Equal(CheckStatus.Critical, _fixture.State.NodeCheck("n", "c")!.Status);
    }

    [Fact]
    public void Localities_and_the_virtual_ip_switch_do_not_require_a_level()
    {
        foreach (byte[] record in (byte[][])[
            Record(CommandType.Register, """{"Node":"a","Locality":{"Region":"x"}}"""),
            Record(CommandType.SystemMetadata, """{"Key":"virtual-ips","Value":"true"}""")])
        {
            SnapshotLevel level = SnapshotLevel.Measure(new MemoryStream([0x80, .. record]));
            Assert.Equal((1, 0), (level.Highest.Level, level.Required.Level));
            Restore(record);
        }
    }

    [Fact]
    public void Virtual_ips_are_retained_only_for_local_services_at_level_1()
    {
        byte[][] records =
        [
            Record(CommandType.ServiceVirtualIp, """{"Service":{"ServiceName":{"Name":"a"},"Peer":""},"IP":"\u0000\u0000\u0000\u0001"}"""),
            Record(CommandType.ServiceVirtualIp, """{"Service":{"ServiceName":{"Name":"a"},"Peer":"p"},"IP":"\u0000\u0000\u0000\u0002"}"""),
        ];
        const string Imported = "skipped 1 virtual IPs of services imported from peers";
        Assert.Equal(["skipped 1 virtual IPs that need state level 1", Imported], Restore(records));
        _level = 1;
        Assert.Equal([Imported], Restore(records));
        Assert.Single(StateStreamText.Format(_fixture.Snapshot()), static record => record.Type == CommandType.ServiceVirtualIp);
    }

    [Fact]
    public void Own_snapshot_passes_through_unchanged()
    {
        _fixture.Register("n1", service: StateFixture.Service("web"), checks: StateFixture.Check("n1", "c"));
        _fixture.CreateSession("n1");
        for (int i = 0; i < 300; i++) _fixture.Kv("set", $"key/{i}", new string('v', 1000));
        _fixture.Kv("delete", "key/0");
        byte[] snapshot = _fixture.Snapshot();
        for (_level = 0; _level <= StateFeature.SupportedLevel; _level++)
        {
            (byte[] downgraded, IReadOnlyList<string> warnings) = Downgrade(snapshot);
            Assert.Equal(snapshot, downgraded);
            Assert.Empty(warnings);
        }
    }

    /// <summary>Consul 1.10 cannot restore a snapshot that contains an unknown record type.</summary>
    [Fact]
    public void Skipped_records_do_not_reach_followers() => Assert.Equal([0x80], Downgrade([0x80, 35, 0xa0]).State);

    private (byte[] State, IReadOnlyList<string> Warnings) Downgrade(byte[] state)
    {
        using var downgraded = new DowngradedState(new MemoryStream(state), _level);
        using var output = new MemoryStream();
        downgraded.CopyTo(output);
        return (output.ToArray(), downgraded.Warnings);
    }

    private IReadOnlyList<string> Restore(params byte[][] records)
    {
        (byte[] state, IReadOnlyList<string> warnings) = Downgrade([0x80, .. records.SelectMany(static record => record)]);
        // Nothing may remain that another server could interpret differently.
        Assert.Empty(Downgrade(state).Warnings);
        Assert.InRange(SnapshotLevel.Measure(new MemoryStream(state)).Highest.Level, 0, _level);
        _fixture.Store.Restore(new MemoryStream(state));
        return warnings;
    }

    /// <summary>Returns the restored config entry and asserts that it passes API validation.</summary>
    private T Restored<T>(string kind)
    {
        IConfigEntry entry = _fixture.State.ConfigEntry(kind, "db", watches: null).Value!;
        Assert.Null(ConfigEntryRules.Check(ConfigEntryRules.Normalize(entry)));
        return Assert.IsType<T>(entry);
    }

    private string? DescribeIntentions()
    {
        if (_fixture.State.ConfigEntry("service-intentions", "db", watches: null).Value is null) return null;
        return string.Join(' ', Restored<ServiceIntentionsConfigEntry>("service-intentions").Sources!.Select(static source =>
            $"{source.Name}={source.Action}{string.Join(',', (source.Permissions ?? []).Select(Describe))}"));

        static string Describe(IntentionPermission rule) =>
            $"{rule.Action}:{rule.Http!.PathPrefix}{string.Concat((rule.Http.Header ?? []).Select(static header => "+" + header.Name))}";
    }

    private static byte[] Record(CommandType type, string json) => [(byte)type, .. Pack(json)];

    private static byte[] Entry(string kind, string fields, string name = "db")
    {
        byte[] entry = Pack($$"""{"Kind":"{{kind}}","Name":"{{name}}",{{fields}}}""");
        if (kind == ConfigEntryKinds.ProxyDefaults) entry = Wrap(entry);
        return [(byte)CommandType.ConfigEntry, .. Wrap([.. Pack($"\"{kind}\""), 0x81, .. Pack("\"Entry\""), .. entry])];
    }

    private static byte[] Wrap(byte[] content)
    {
        var output = new ArrayBufferWriter<byte>();
        new MsgPackWriter(output).WriteBytes(content);
        return output.WrittenSpan.ToArray();
    }

    private static byte[] Pack(string json)
    {
        var output = new ArrayBufferWriter<byte>();
        using var document = JsonDocument.Parse(json);
        Write(new MsgPackWriter(output), document.RootElement);
        return output.WrittenSpan.ToArray();
    }

    private static void Write(MsgPackWriter writer, JsonElement value)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                writer.WriteMapHeader(value.EnumerateObject().Count());
                foreach (JsonProperty property in value.EnumerateObject())
                {
                    writer.WriteString(property.Name);
                    Write(writer, property.Value);
                }

                break;
            case JsonValueKind.Array:
                writer.WriteArrayHeader(value.GetArrayLength());
                foreach (JsonElement item in value.EnumerateArray()) Write(writer, item);
                break;
            case JsonValueKind.String:
                writer.WriteString(value.GetString()!);
                break;
            case JsonValueKind.Number:
                writer.WriteInt64(value.GetInt64());
                break;
            case JsonValueKind.Null:
                writer.WriteNil();
                break;
            default:
                writer.WriteBool(value.GetBoolean());
                break;
        }
    }
}
