using System.Buffers;
using System.Text;
using Consul.Fast.Daemon.Config.Entries;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Newer;

/// <summary>What the clients and agents of Consul 1.22 and later send.</summary>
public sealed class CurrentClientTests
{
    private const string Gateway = """{"Kind":"api-gateway","Name":"gw","Listeners":[{"Name":"l","Port":80,"Protocol":"http"LISTENER}]ENTRY}""";
    private const string Route = """{"Kind":"http-route","Name":"r","Rules":[{"Services":[{"Name":"web"SERVICE}]RULE}]}""";
    private const string Unsupported = "is not supported", Enterprise = "enterprise feature";

    [Theory]
    [InlineData("agent/service/register", """{"Name":"web",FUTURE}""")]
    [InlineData("agent/service/register", """{"Name":"web","Check":{"TTL":"1m",FUTURE}}""")]
    [InlineData("agent/service/register", """{"Name":"p","Kind":"connect-proxy","Port":1,"Proxy":{"DestinationServiceName":"web",FUTURE}}""")]
    [InlineData("agent/check/register", """{"Name":"c","TTL":"1m",FUTURE}""")]
    [InlineData("catalog/register", """{"Node":"n","Address":"a","Service":{"Service":"web",FUTURE}}""")]
    [InlineData("catalog/deregister", """{"Node":"n",FUTURE}""")]
    [InlineData("txn", """[{"KV":{"Verb":"set","Key":"a",FUTURE}}]""")]
    [InlineData("config", """{"Kind":"service-defaults","Name":"web","MeshGateway":{FUTURE}}""")]
    public async Task Unknown_field_is_accepted_only_if_it_is_empty(string route, string body)
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        foreach (string empty in (string[])["null", "false", "0", "\"\"", "[]", "{}", """{"A":{"B":false},"C":null}"""])
            await agent.ManageAsync("PUT", "/v1/" + route, body.Replace("FUTURE", "\"Future\":" + empty, StringComparison.Ordinal));
        foreach (string set in (string[])["true", "0.5", "\"0\"", "[1]", """{"A":{"B":true}}"""])
        {
            Reply reply = await agent.SendAsync("PUT", "/v1/" + route, body.Replace("FUTURE", "\"Future\":" + set, StringComparison.Ordinal), agent.Manager);
            Assert.True(reply.Status != 200 && reply.Body.Contains("Future", StringComparison.Ordinal), $"{set}: {reply.Status} {reply.Body}");
        }
    }

    [Theory]
    [InlineData(Gateway, "ENTRY", """ "TLS":{"Enabled":?} """, "TLS", Unsupported)]
    [InlineData(Gateway, "ENTRY", """ "Defaults":{"MaxConnections":?} """, "Defaults", Unsupported)]
    [InlineData(Gateway, "ENTRY", """ "ExtAuthz":{"Enabled":?} """, "ExtAuthz", Enterprise)]
    [InlineData(Gateway, "LISTENER", """ "TLS":{"SDS":{"A":?}} """, "Listeners[0].TLS.SDS", Unsupported)]
    [InlineData(Gateway, "LISTENER", """ "MaxRequestHeadersKB":? """, "Listeners[0].MaxRequestHeadersKB", Unsupported)]
    [InlineData(Route, "RULE", """ "Matches":[{"Headers":[{"Match":"present","Name":"a","Invert":?}]}] """, "Rules[0].Matches[0].Headers[0].Invert", Unsupported)]
    [InlineData(Route, "RULE", """ "Filters":{"ExtProc":{"A":?}} """, "Rules[0].Filters.ExtProc", Enterprise)]
    [InlineData(Route, "SERVICE", """ "Limits":{"A":?} """, "Rules[0].Services[0].Limits", Unsupported)]
    [InlineData("""{"Kind":"mesh","TLS":{"Incoming":{"CipherSuites":null HERE}}}""", "HERE", """ "ECDHCurves":? """, "TLS.Incoming.ECDHCurves", Unsupported)]
    [InlineData("""{"Kind":"service-defaults","Name":"a","UpstreamConfig":{"Defaults":{"PassiveHealthCheck":{"MaxFailures":1 HERE}}}}""", "HERE", """ "Consecutive5xx":? """, "UpstreamConfig.Defaults.PassiveHealthCheck.Consecutive5xx", Unsupported)]
    public void Newer_field_of_an_entry_is_rejected_by_name_when_it_is_set(string entry, string slot, string field, string path, string reason)
    {
        entry = entry.Replace(slot, "," + field, StringComparison.Ordinal);
        foreach (string other in (string[])["ENTRY", "LISTENER", "RULE", "SERVICE"]) entry = entry.Replace(other, "", StringComparison.Ordinal);
        foreach (EntryAuthor author in Enum.GetValues<EntryAuthor>())
        {
            Assert.Equal("", Decode(entry.Replace("?", "false", StringComparison.Ordinal), author));
            string error = Decode(entry.Replace("?", "true", StringComparison.Ordinal), author);
            Assert.Contains($"invalid config key \"{path}\"", error, StringComparison.Ordinal);
            Assert.Contains(reason, error, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void File_may_have_a_hash_but_no_unknown_key()
    {
        Assert.Equal("", Decode("""{"Kind":"service-defaults","Name":"db","Hash":16406478318221243175}""", EntryAuthor.Person));
        Assert.Contains("\"Protocoll\"", Decode("""{"Kind":"service-defaults","Name":"db","Protocoll":""}""", EntryAuthor.Person), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("agent/service/register", """{"Name":"web","AI":{"Role":"a"}}""", "\"AI\" - it is a Consul Enterprise feature")]
    [InlineData("agent/service/register", """{"Name":"web","Proxy":{"LocalServicePorts":[{"Name":"a"}]}}""", "\"LocalServicePorts\" - it is a Consul Enterprise")]
    [InlineData("agent/service/register", """{"Name":"web","Proxy":{"Upstreams":[{"DestinationPort":"a"}]}}""", "\"DestinationPort\" - it is a Consul Enterprise")]
    [InlineData("config", """{"Kind":"rate-limit","Name":"a"}""", "\"rate-limit\" is not supported: it is a Consul Enterprise feature")]
    [InlineData("config", """{"Kind":"api-gateway","Name":"a","Listeners":[{"Name":"l","Port":1,"Protocol":"grpc"}]}""", "Protocol must be http or tcp, not \"grpc\"")]
    public async Task Unsupported_feature_is_named(string route, string body, string error)
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        Reply reply = await agent.SendAsync("PUT", "/v1/" + route, body, agent.Manager);
        Assert.Equal(400, reply.Status);
        Assert.Contains(error, reply.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("acl/token", """{"Name":"ci","Future":null}""", "Name is ignored")]
    [InlineData("acl/auth-method", """{"Name":"m","Type":"aws-iam","TokenNameFormat":"a","Config":{"BoundIAMPrincipalARNs":["arn:aws:iam::123456789012:role/a"]}}""", "TokenNameFormat is ignored")]
    [InlineData("config", """{"Kind":"proxy-defaults","Name":"global","Config":{"max_request_headers_kb":96}}""", "not supported: max_request_headers_kb")]
    public async Task Ineffective_field_is_accepted_with_a_warning(string route, string body, string warning)
    {
        await using VersionedAclServer server = await VersionedAclServer.StartAsync("1.21");
        Reply reply = await server.SendAsync("PUT", route, body);
        Assert.Equal(200, reply.Status);
        Assert.Contains(warning, string.Join(' ', reply.Headers.GetValues("X-Consul-Warning")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task RPC_cannot_store_a_gateway_without_its_TLS(bool isEnabled)
    {
        await using TestServer server = await TestServer.StartAsync();
        var listener = new FreeMap([new("Name", "l"), new("Port", 443L), new("Protocol", "http")]);
        var entry = new FreeMap([new("Name", "gw"), new("Hash", 7L), new("Listeners", new object?[] { listener }), new("TLS", new FreeMap([new("Enabled", isEnabled)]))]);
        ArrayBufferWriter<byte> inner = new(), outer = new();
        new MsgPackWriter(inner).WriteString("api-gateway");
        FreeMapCodec.Write(new MsgPackWriter(inner), new FreeMap([new("Op", "upsert"), new("Entry", entry)]));
        new MsgPackWriter(outer).WriteBytes(inner.WrittenSpan);
        ConfigEntryRequest request = NewerRecording.Decode(outer.WrittenSpan.ToArray(), ConfigEntryMethods.Apply.ReadRequest);
        Assert.Equal(
            isEnabled ? "invalid config entry: api-gateway/gw has fields that are not supported: TLS" : null,
            (await server.PortServices.CallAsync(ConfigEntryMethods.Apply, request)).Error);
        Assert.Equal(isEnabled, server.Store.Current.ConfigEntry("api-gateway", "gw", watches: null).Value is null);
    }

    private static string Decode(string entry, EntryAuthor author) =>
        EntryDecoder.TryParse(Encoding.UTF8.GetBytes(entry), author, out _, out string error) ? "" : error;
}
