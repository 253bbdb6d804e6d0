using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>Tests the fields that Consul 1.11 and later added to the kinds of 1.10.</summary>
public sealed class NewerEntryFieldTests : IAsyncLifetime
{
    private TestServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync();
        await _server.MigrateIntentionsAsync();
        await WriteAsync("""{"Kind":"proxy-defaults","Name":"global","Config":{"protocol":"http"}}""");
    }

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Theory]
    [InlineData("""
        {"Kind":"service-defaults","Name":"a","MutualTLSMode":"strict","MaxInboundConnections":5,"LocalConnectTimeoutMs":6,"LocalRequestTimeoutMs":7,
        "BalanceInboundConnections":"exact_balance","Destination":{"Addresses":["example.com","::1"],"Port":443},
        "EnvoyExtensions":[{"Name":"builtin/lua","Required":true,"Arguments":{"Script":"x"}}]}
        """)]
    [InlineData("""
        {"Kind":"service-defaults","Name":"a","UpstreamConfig":{"Overrides":[{"Name":"b","Peer":"east","BalanceOutboundConnections":"exact_balance",
        "PassiveHealthCheck":{"EnforcingConsecutive5xx":0,"MaxEjectionPercent":100,"BaseEjectionTime":0}}]}}
        """)]
    [InlineData("""{"Kind":"proxy-defaults","Name":"global","AccessLogs":{"Enabled":true,"Type":"file","Path":"/log","JSONFormat":"{}"}}""")]
    [InlineData("""
        {"Kind":"mesh","AllowEnablingPermissiveMutualTLS":true,"ValidateClusters":true,"TLS":{"Incoming":{"TLSMinVersion":"TLSv1_2"}},
        "HTTP":{"Incoming":{"RequestNormalization":{"MergeSlashes":true}}},"Peering":{"PeerThroughMeshGateways":true}}
        """)]
    [InlineData("""{"Kind":"service-resolver","Name":"a","RequestTimeout":"5s","Failover":{"*":{"Targets":[{"Peer":"east"},{"Datacenter":"dc2"}]}}}""")]
    [InlineData("""
        {"Kind":"service-router","Name":"a","Routes":[{"Match":{"HTTP":{"PathPrefix":"/a","CaseInsensitive":true}},
        "Destination":{"IdleTimeout":"1m0s","RetryOn":["5xx"],"RequestHeaders":{"Set":{"a":"b"}},"ResponseHeaders":{"Remove":["c"]}}}]}
        """)]
    [InlineData("""
        {"Kind":"service-splitter","Name":"a","Splits":[{"Weight":50,"RequestHeaders":{"Add":{"a":"b"}}},{"Weight":50,"Service":"b","RequestHeaders":{}}]}
        """)]
    [InlineData("""
        {"Kind":"ingress-gateway","Name":"a","TLS":{"SDS":{"ClusterName":"c","CertResource":"r"}},"Defaults":{"MaxConnections":1,"MaxPendingRequests":0},
        "Listeners":[{"Port":80,"Protocol":"http","TLS":{"TLSMaxVersion":"TLSv1_3"},
        "Services":[{"Name":"b","Hosts":["b.example"],"TLS":{"SDS":{"CertResource":"b"}},"MaxConcurrentRequests":3}]}]}
        """)]
    [InlineData("""{"Kind":"terminating-gateway","Name":"a","Services":[{"Name":"b","DisableAutoHostRewrite":true}]}""")]
    [InlineData("""
        {"Kind":"service-intentions","Name":"a","Sources":[{"Name":"b","Peer":"east","Action":"allow"},
        {"Name":"b","Permissions":[{"Action":"allow","HTTP":{"Header":[{"Name":"h","Contains":"x","IgnoreCase":true}]}}]}]}
        """)]
    public async Task Fields_are_stored_and_returned(string body)
    {
        await WriteAsync(body);
        JsonNode written = JsonNode.Parse(body)!;
        string kind = (string)written["Kind"]!, name = (string?)written["Name"] ?? kind;
        AssertContains(written, JsonNode.Parse((await _server.GetAsync($"/v1/config/{kind}/{name}")).Body));
        Assert.True(ConfigEntryLevels.HasNewerContent(Stored(kind, name)));
    }

    [Theory]
    [InlineData("service-splitter", """ "Splits":[{"Weight":100,"RequestHeaders":{},"ResponseHeaders":{"Remove":[]}}] """)]
    [InlineData("service-defaults", """ "EnvoyExtensions":[],"RateLimits":{"InstanceLevel":{"RequestsPerSecond":0}},"Partition":"default" """)]
    [InlineData("service-resolver", """ "RequestTimeout":"0s","Failover":{"*":{"Service":"b","Targets":[],"Policy":{},"SamenessGroup":""}} """)]
    [InlineData("service-intentions", """ "JWT":{"Providers":[]},"Sources":[{"Name":"b","Peer":"","Action":"deny"}] """)]
    [InlineData("ingress-gateway", """
        "TLS":{"SDS":{}},"Defaults":{},"Listeners":[{"Port":1,"Protocol":"http","TLS":{},"Services":[{"Name":"b","TLS":{"SDS":{}},"RequestHeaders":{}}]}]
        """)]
    public async Task Empty_blocks_need_no_state_level(string kind, string fields)
    {
        await WriteAsync($$"""{"Kind":"{{kind}}","Name":"a",{{fields}}}""");
        Assert.False(ConfigEntryLevels.HasNewerContent(Stored(kind, "a")));
    }

    [Theory]
    [InlineData("service-defaults", """ "Destination":{"Port":1} """, "Destination.Addresses")]
    [InlineData("service-defaults", """ "Destination":{"Addresses":["a","a"],"Port":1} """, "more than once")]
    [InlineData("service-defaults", """ "Destination":{"Addresses":["a"]} """, "Destination.Port")]
    [InlineData("service-defaults", """ "Destination":{"Addresses":["a"],"Port":1},"UpstreamConfig":{} """, "UpstreamConfig")]
    [InlineData("service-defaults", """ "mutual_tls_mode":"loose" """, "MutualTLSMode")]
    [InlineData("service-defaults", """ "UpstreamConfig":{"Defaults":{"PassiveHealthCheck":{"enforcing_consecutive_5xx":101}}} """, "0 to 100")]
    [InlineData("service-defaults", """ "RateLimits":{"InstanceLevel":{"RequestsPerSecond":1}} """, "rate limits are a consul enterprise")]
    [InlineData("proxy-defaults", """ "AccessLogs":{"Type":"file"} """, "AccessLogs.Path")]
    [InlineData("proxy-defaults", """ "AccessLogs":{"JSONFormat":"{}","TextFormat":"x"} """, "cannot both be set")]
    [InlineData("service-resolver", """ "Redirect":{"Peer":"east"} """, "without Redirect.Service")]
    [InlineData("service-resolver", """ "Redirect":{"Service":"b","Peer":"east","Datacenter":"dc2"} """, "Redirect.Peer")]
    [InlineData("service-resolver", """ "Failover":{"*":{"Service":"b","Targets":[{"Peer":"east"}]}} """, "Targets cannot")]
    [InlineData("service-resolver", """ "Failover":{"*":{"Targets":[{"Service":"b","ServiceSubset":"v1"}]}} """, "does not have a subset")]
    [InlineData("service-router", """ "Routes":[{"Destination":{"RetryOn":["always"]}}] """, "RetryOn")]
    [InlineData("service-router", """ "Routes":[{"Match":{"HTTP":{"Header":[{"Name":"h","Contains":"x"}]}}}] """, "only in intentions")]
    [InlineData("ingress-gateway", """ "TLS":{"TLSMinVersion":"TLSv1_3","TLSMaxVersion":"TLSv1_2"} """, "is above")]
    [InlineData("ingress-gateway", """ "TLS":{"TLSMinVersion":"TLSv1_3","CipherSuites":["TLS_RSA_WITH_AES_128_CBC_SHA"]} """, "CipherSuites")]
    [InlineData("ingress-gateway", """ "TLS":{"SDS":{"CertResource":"r"}} """, "ClusterName")]
    [InlineData("ingress-gateway", """ "Listeners":[{"Port":1,"Services":[{"Name":"b","RequestHeaders":{"Remove":["a"]}}]}] """, "RequestHeaders")]
    [InlineData("service-intentions", """ "Sources":[{"Name":"b","Peer":"*","Action":"allow"}] """, "wildcard")]
    [InlineData("service-intentions", """ "Sources":[{"Name":"b","SamenessGroup":"g","Action":"allow"}] """, "sameness groups")]
    [InlineData("service-intentions", """ "JWT":{"Providers":[{"Name":"okta"}]},"Sources":[{"Name":"b","Action":"allow"}] """, "\"okta\" does not exist")]
    public async Task Invalid_fields_are_named_in_a_400(string kind, string fields, string expected)
    {
        ulong before = (await _server.GetAsync($"/v1/config/{kind}")).Index;
        string name = kind == ConfigEntryKinds.ProxyDefaults ? ConfigEntryKinds.Global : "a";
        Reply reply = await _server.PutAsync("/v1/config", $$"""{"Kind":"{{kind}}","Name":"{{name}}",{{fields}}}""");
        Assert.Contains(expected, reply.Body, StringComparison.Ordinal);
        Assert.Equal((400, before), (reply.Status, (await _server.GetAsync($"/v1/config/{kind}")).Index));
    }

    [Fact]
    public async Task Change_to_permissive_needs_the_mesh_entry()
    {
        const string Permissive = """{"Kind":"service-defaults","Name":"a","MutualTLSMode":"permissive"}""";
        Assert.Equal(400, (await _server.PutAsync("/v1/config", Permissive)).Status);
        await WriteAsync("""{"Kind":"mesh","AllowEnablingPermissiveMutualTLS":true}""");
        await WriteAsync(Permissive);
        await WriteAsync("""{"Kind":"mesh"}""");
        await WriteAsync(Permissive[..^1] + ""","Protocol":"http"}""");
    }

    [Fact]
    public async Task JWT_provider_must_exist_while_an_intention_names_it()
    {
        const string Exact = "/v1/connect/intentions/exact?source=b&destination=a", Provider = "/v1/config/jwt-provider/okta";
        const string Permission = """{"Permissions":[{"Action":"allow","HTTP":{"PathPrefix":"/"},"JWT":{"Providers":[{"Name":"okta"}]}}]}""";
        Assert.Equal(400, (await _server.PutAsync(Exact, Permission)).Status);
        await WriteAsync("""{"Kind":"jwt-provider","Name":"okta","JSONWebKeySet":{"Local":{"Filename":"k"}}}""");
        Assert.Equal(200, (await _server.PutAsync(Exact, Permission)).Status);
        Assert.Equal(400, (await _server.DeleteAsync(Provider)).Status);
        Assert.Equal(200, (await _server.DeleteAsync(Exact)).Status);
        Assert.Equal(200, (await _server.DeleteAsync(Provider)).Status);
    }

    [Fact]
    public async Task Older_server_prevents_newer_fields_and_conditional_deletes()
    {
        _server.FindLevelTags = static _ => null;
        Reply rejected = await _server.PutAsync("/v1/config", """{"Kind":"proxy-defaults","Name":"global","AccessLogs":{"Enabled":true}}""");
        Assert.Equal((400, true), (rejected.Status, RpcErrors.IsStateLevel(rejected.Body)));
        ulong index = Stored(ConfigEntryKinds.ProxyDefaults, "global").ModifyIndex;
        rejected = await _server.DeleteAsync($"/v1/config/proxy-defaults/global?cas={index}");
        Assert.Equal((400, true), (rejected.Status, RpcErrors.IsStateLevel(rejected.Body)));
    }

    [Fact]
    public async Task Conditional_delete_needs_the_modify_index()
    {
        const string Path = "/v1/config/service-defaults/a";
        await WriteAsync("""{"Kind":"service-defaults","Name":"a"}""");
        ulong index = Stored(ConfigEntryKinds.ServiceDefaults, "a").ModifyIndex;
        Assert.Equal(400, (await _server.DeleteAsync($"{Path}?cas=x")).Status);
        Assert.Equal("false", (await _server.DeleteAsync($"{Path}?cas=0")).Body.Trim());
        Assert.Equal("false", (await _server.DeleteAsync($"{Path}?cas={index + 1}")).Body.Trim());
        Assert.Equal("true", (await _server.DeleteAsync($"{Path}?cas={index}")).Body.Trim());
        Assert.Equal(404, (await _server.GetAsync(Path)).Status);
        Assert.Equal("false", (await _server.DeleteAsync($"{Path}?cas={index}")).Body.Trim());
        Assert.Equal("{}", (await _server.DeleteAsync(Path)).Body.Trim());
    }

    private static void AssertContains(JsonNode? expected, JsonNode? actual)
    {
        Assert.True(actual is not null, $"{expected?.GetPath()} is missing");
        if (expected is JsonObject fields)
        {
            foreach ((string name, JsonNode? value) in fields) AssertContains(value, actual[name]);
        }
        else if (expected is JsonArray items)
        {
            for (int i = 0; i < items.Count; i++) AssertContains(items[i], actual[i]);
        }
        else
        {
            Assert.Equal(expected?.ToJsonString(), actual.ToJsonString());
        }
    }

    private IConfigEntry Stored(string kind, string name) => _server.Store.Current.ConfigEntry(kind, name, watches: null).Value!;

    private async Task WriteAsync(string body) => Assert.Equal("true", (await _server.PutAsync("/v1/config", body)).Body.Trim());
}
