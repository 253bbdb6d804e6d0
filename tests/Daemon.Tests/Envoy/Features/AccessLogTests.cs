using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Envoy.Validation;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Envoy.Features;

public sealed class AccessLogTests : FeatureFixture
{
    [Theory]
    [InlineData(ServiceKinds.ConnectProxy, 3)]
    [InlineData(ServiceKinds.TerminatingGateway, 1)]
    [InlineData(ServiceKinds.IngressGateway, 1)]
    [InlineData(ServiceKinds.MeshGateway, 1)]
    public void Every_listener_and_filter_chain_has_a_logger(string kind, int count)
    {
        Snapshot.Write(
            """{"Kind":"service-defaults","Name":"db"}""",
            kind == ServiceKinds.TerminatingGateway
                ? """{"Kind":"terminating-gateway","Name":"tgw","Services":[{"Name":"db"}]}"""
                : """{"Kind":"ingress-gateway","Name":"tgw","Listeners":[{"Port":1,"Services":[{"Name":"db"}]}]}""");
        Link("db");
        Snapshot.Set(new GatewayServicesQuery("tgw"), [new() { Service = "db", Port = 1, Protocol = "tcp" }]);
        Snapshot.Set(new ServiceNamesQuery(), []);
        Snapshot.Set(new DatacentersQuery(), ["dc1"]);
        AddUpstream("db");
        Proxy = Proxy with { AccessLogs = new() { Enabled = true, Type = "stderr" }, Expose = new(false, [new(1, "/a", 2, "http", false)]) };

        IReadOnlyList<XdsResource> listeners = Generate(Gateway with { Kind = kind, Proxy = Proxy }).Listeners.Items;
        Assert.Equal(count, listeners.Count);
        foreach (JsonObject listener in listeners.Select(static one => ProtoDecoder.Decode(ResourceType.Listener.Message, one.Encoded)))
        {
            IEnumerable<JsonNode> filters = ListenerJson.GetFilterChains(listener).Select(static chain => chain["filters"]!.AsArray()[^1]!["typed_config"]!);
            Assert.All(filters.Append(listener), static owner => Assert.EndsWith("StderrAccessLog", $"{At(owner, "access_log.0.typed_config.@type")}"));
        }
    }

    [Fact]
    public void Disabled_logs_change_nothing()
    {
        ProxyResources? before = Generate();
        Proxy = Proxy with { AccessLogs = new() { TextFormat = "%NOPE%" } };
        Assert.Equal(before, Generate());
        Assert.Empty(AccessLogs.CreateAdminLoggers(Proxy.AccessLogs, Assert.Fail));
    }

    [Fact]
    public void Listener_with_dynamic_updates_has_the_custom_format()
    {
        const string Format = """{"a":{"b":["%DURATION%",1]},"c":"100%%"}""";
        Configure("""{"envoy_dynamic_updates":true}""");
        Proxy = Proxy with { AccessLogs = new() { Enabled = true, JsonFormat = Format } };
        JsonObject listener = ProtoDecoder.Decode(ResourceType.Listener.Message, Generate()!.Dynamic.Intentions!.CreateListener(1).Encoded);
        AssertJson(Format, At(listener, "filter_chains.0.filters.1.typed_config.access_log.0.typed_config.log_format.json_format"));
    }

    [Theory]
    [InlineData("%NOPE%", "", "%NOPE% is not a known command operator")]
    [InlineData("%DURATION% %UPSTREAM_HOTS(x):3%", "", "%UPSTREAM_HOTS% is not")]
    [InlineData("%REQ%", "", "%REQ% needs an argument")]
    [InlineData("%DYNAMIC_METADATA()%", "", "%DYNAMIC_METADATA% needs an argument")]
    [InlineData("%FILTER_STATE%", "", "%FILTER_STATE% needs an argument")]
    [InlineData("%DURATION:5%", "", "%DURATION% takes neither")]
    [InlineData("%RESPONSE_CODE(x)%", "", "%RESPONSE_CODE% takes neither")]
    [InlineData("100%", "", "lone percent sign")]
    [InlineData("", """{"a":[{"b":"%NOPE%"}]}""", "%NOPE% is not")]
    [InlineData("", "[]", "not an object")]
    [InlineData("", """{"a":"1","a":"2"}""", "JSONFormat is invalid")]
    [InlineData("", """{"a":"\ud800"}""", "JSONFormat is invalid")]
    public void Format_that_Envoy_rejects_fails_the_write_and_is_replaced_if_it_is_stored(string text, string json, string problem)
    {
        Proxy = Proxy with { AccessLogs = new() { Enabled = true } };
        ProxyResources? withDefault = Generate();
        Proxy = Proxy with { AccessLogs = new() { Enabled = true, TextFormat = text, JsonFormat = json } };

        Assert.Contains(problem, EnvoyEntryRules.Check(new ProxyConfigEntry { AccessLogs = Proxy.AccessLogs }, stored: null));
        Assert.Equal(withDefault, Generate());
        AssertWarns(problem);
    }

    [Fact]
    public void Default_format_and_operators_with_arguments_are_valid()
    {
        JsonArray loggers = AccessLogs.CreateAdminLoggers(new() { Enabled = true }, Assert.Fail);
        Assert.Empty(AccessLogFormats.FindProblems(new() { JsonFormat = $"{At(loggers, "0.typed_config.log_format.json_format")}" }));
        Assert.Empty(AccessLogFormats.FindProblems(new() { TextFormat = "%START_TIME(%s.%3f)% %REQ(a?b):9% %DURATION% %DYNAMIC_METADATA(a:b)% 100%%" }));
    }
}
