using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Net.Tls;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Event streams at a server over HTTP, and at its client agent over HTTPS and HTTP/2, with ACLs and TLS for RPCs.</summary>
public sealed class EventStreamTests(EventStreamTests.Agents agents) : IClassFixture<EventStreamTests.Agents>
{
    private const string Root = "11111111-2222-4333-8444-555555555555";

    public static TheoryData<string> Routes => ["server", "https", "h2"];

    [Theory]
    [MemberData(nameof(Routes))]
    public async Task Prefix_stream_sends_each_readable_commit_and_resumes_at_another_agent(string route)
    {
        string prefix = $"prefix-{route}/";
        (string secret, _) = await GrantAsync($$"""key_prefix "{{prefix}}" { policy = "read" } key "{{prefix}}x" { policy = "deny" }""");
        await PutAsync($"kv/{prefix}a", "1");
        string target = $"kv/{prefix}?recurse&token={secret}";
        using SseClient stream = await agents.OpenAsync(route, target);
        Assert.Equal([$"{prefix}a"], Strings(await stream.ExpectAsync("resync"), "Entries", "Key"));

        await PutAsync($"kv/{prefix}x", "hidden");
        await PutAsync("kv/elsewhere", route);
        await PutAsync("txn", $$"""
            [{"KV":{"Verb":"set","Key":"{{prefix}}b","Value":"Mg=="} },{"KV":{"Verb":"delete","Key":"{{prefix}}a"} }]
            """);
        await PutAsync($"kv/{prefix}b", "3");
        await PutAsync($"kv/{prefix}b", "4");

        SseEvent transaction = await stream.ExpectAsync("change");
        Assert.Equal([$"{prefix}b=2", $"{prefix}a deleted"], KeyChanges(transaction));
        using SseClient resumed = await agents.OpenAsync(route == "server" ? "h2" : "server", target, transaction.Id);
        foreach (SseClient client in new[] { stream, resumed })
        {
            Assert.Equal([$"{prefix}b=3"], KeyChanges(await client.ExpectAsync("change")));
            Assert.Equal([$"{prefix}b=4"], KeyChanges(await client.ExpectAsync("change")));
        }
    }

    [Fact]
    public async Task Key_stream_starts_empty_and_ignores_longer_keys()
    {
        using SseClient stream = await agents.OpenAsync("h2", $"kv/single?token={Root}");
        Assert.Empty(Strings(await stream.ExpectAsync("resync"), "Entries", "Key"));
        await PutAsync("kv/single/child", "1");
        await PutAsync("kv/single", "2");
        Assert.Equal(["single=2"], KeyChanges(await stream.ExpectAsync("change")));

        using SseClient unknown = await agents.OpenAsync("h2", $"kv/single?token={Root}&index=999999999");
        Assert.Equal(["single"], Strings(await unknown.ExpectAsync("resync"), "Entries", "Key"));
    }

    [Theory]
    [MemberData(nameof(Routes))]
    public async Task Health_stream_follows_the_passing_instances(string route)
    {
        string service = $"web-{route}";
        string target = $"health/service/{service}?passing&token={Root}";
        using SseClient stream = await agents.OpenAsync(route, target);
        SseEvent empty = await stream.ExpectAsync("resync");
        Assert.Empty(empty.Json.GetProperty("Instances").EnumerateArray());

        await PutAsync("catalog/register", $$"""{"Node":"{{service}}","Address":"10.0.0.1"}""");
        await PutAsync("txn", JsonSerializer.Serialize("ab".Select(id =>
            new { Service = new { Verb = "set", Node = service, Service = new { ID = id, Service = service } } })));
        SseEvent registered = await stream.ExpectAsync("change");
        Assert.Equal(["a", "b"], Strings(registered, "Changes", "ServiceID"));
        using SseClient resumed = await agents.OpenAsync(route, target, registered.Id);
        using SseClient outdated = await agents.OpenAsync(route, target, empty.Id);
        Assert.Equal(registered.Data, (await outdated.ExpectAsync("change")).Data);

        await PutAsync("catalog/register", $$"""
            {"Node":"{{service}}","Address":"10.0.0.1","Check":{"Name":"c","ServiceID":"b","Status":"critical"} }
            """);
        foreach (SseClient client in new[] { stream, resumed, outdated })
        {
            SseEvent failed = await client.ExpectAsync("change");
            Assert.Equal($$"""{"Index":{{failed.Index}},"Changes":[{"Node":"{{service}}","ServiceID":"b","Instance":null}]}""", failed.Data);
        }
    }

    [Theory]
    [InlineData("server", "kv/revoked?stale")]
    [InlineData("h2", "kv/revoked?leader")]
    [InlineData("server", "health/service/revoked?stale")]
    [InlineData("https", "health/service/revoked?stale")]
    public async Task Deleting_the_token_ends_its_stream(string route, string target)
    {
        (string secret, string accessor) = await GrantAsync("""key "revoked" { policy = "read" } service "revoked" { policy = "read" }""");
        using SseClient stream = await agents.OpenAsync(route, $"{target}&token={secret}");
        await stream.ExpectAsync("resync");
        (await agents.Server.Api.Delete($"/v1/acl/token/{accessor}?token={Root}")).Expect(200);
        await PutAsync("kv/revoked", secret);

        SseEvent error = await stream.ExpectAsync("error");
        Assert.Contains("ACL not found", error.Data, StringComparison.Ordinal);
        Assert.Null(await stream.ReadAsync());
    }

    [Theory]
    [InlineData("kv/denied", 403, "Permission denied")]
    [InlineData("health/service/denied", 403, "Permission denied")]
    [InlineData("kv/", 400, "Missing key name")]
    [InlineData("health/service/", 400, "Missing service name")]
    [InlineData("health/service/web?passing=maybe", 400, "Invalid value for ?passing")]
    [InlineData("health/service/web?filter=Nothing==1", 400, "Nothing")]
    public async Task Stream_that_cannot_be_opened_gets_a_status(string target, int status, string reason)
    {
        HttpRequestException error = await Assert.ThrowsAsync<HttpRequestException>(() => agents.OpenAsync("h2", target));
        Assert.Equal((HttpStatusCode)status, error.StatusCode);
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("kv/a?recurse&keys", "query parameter \"keys\" is ignored; a stream always includes the values")]
    [InlineData("health/service/web?Passing", "query parameter \"Passing\" is ignored; did you mean \"passing\"?")]
    [InlineData("kv/a?recurse&max_stale=5s&index=1&view=all&dc=dc1", null)]
    [InlineData("health/service/web?passing&tag=a&node-meta=a:b&filter=&stale", null)]
    public async Task Parameter_without_effect_gets_a_warning(string target, string? warning)
    {
        using SseClient stream = await agents.OpenAsync("server", $"{target}&token={Root}");
        Assert.Equal(warning, stream.FindHeader("X-Consul-Warning"));
    }

    [Fact]
    public async Task Snapshot_restore_sends_a_resync()
    {
        await PutAsync("kv/restored/old", "1");
        await RegisterAsync("old");
        byte[] snapshot = (await agents.Server.Api.Get($"/v1/snapshot?token={Root}")).Expect(200).Body;
        using SseClient keys = await agents.OpenAsync("h2", $"kv/restored/?recurse&token={Root}");
        using SseClient health = await agents.OpenAsync("h2", $"health/service/restored?token={Root}");
        await Task.WhenAll(keys.ExpectAsync("resync"), health.ExpectAsync("resync"));
        await PutAsync("kv/restored/new", "2");
        await RegisterAsync("new");
        await Task.WhenAll(keys.ExpectAsync("change"), health.ExpectAsync("change"));

        (await agents.Server.Api.Put($"/v1/snapshot?token={Root}", snapshot)).Expect(200);
        Assert.Equal(["restored/old"], Strings(await keys.ExpectAsync("resync"), "Entries", "Key"));
        Assert.Equal(1, (await health.ExpectAsync("resync")).Json.GetProperty("Instances").GetArrayLength());
        await PutAsync("kv/restored/later", "3");
        Assert.Equal(["restored/later=3"], KeyChanges(await keys.ExpectAsync("change")));

        Task<AgentResponse> RegisterAsync(string node) =>
            PutAsync("catalog/register", $$"""{"Node":"{{node}}","Address":"10.0.0.1","Service":{"Service":"restored"} }""");
    }

    private static IEnumerable<string?> Strings(SseEvent received, string list, string field) =>
        received.Json.GetProperty(list).EnumerateArray().Select(item => item.GetProperty(field).GetString());

    private static IEnumerable<string> KeyChanges(SseEvent received) =>
        from change in received.Json.GetProperty("Changes").EnumerateArray()
        let entry = change.GetProperty("Entry")
        select change.GetProperty("Key").GetString()
            + (entry.ValueKind == JsonValueKind.Null ? " deleted" : $"={(char)entry.GetProperty("Value").GetBytesFromBase64()[0]}");

    private async Task<AgentResponse> PutAsync(string path, string body) =>
        (await agents.Server.Api.Put($"/v1/{path}?token={Root}", body)).Expect(200);

    private async Task<(string Secret, string Accessor)> GrantAsync(string rules)
    {
        string name = $"p{Guid.NewGuid():N}";
        await PutAsync("acl/policy", JsonSerializer.Serialize(new { Name = name, Rules = rules }));
        JsonElement token = (await PutAsync("acl/token", $$"""{"Policies":[{"Name":"{{name}}"}]}""")).Json;
        return (token.GetProperty("SecretID").GetString()!, token.GetProperty("AccessorID").GetString()!);
    }

    /// <summary>A server and a client agent that all tests share.</summary>
    public sealed class Agents : IAsyncLifetime, IDisposable
    {
        private readonly TestCa _ca = new();
        private readonly string _folder = Leftovers.NewFolder("streams");
        private readonly int _httpsPort = Ports.Free();
        private readonly HttpClient _http1;
        private readonly HttpClient _http2;
        private Agent? _client;

        public Agents() => (_http1, _http2) = (CreateClient(HttpVersion.Version11), CreateClient(HttpVersion.Version20));

        internal Agent Server { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            using X509Certificate2 certificate = _ca.Server();
            await File.WriteAllTextAsync($"{_folder}/ca.pem", _ca.Pem);
            await File.WriteAllTextAsync($"{_folder}/cert.pem", certificate.ExportCertificatePem());
            await File.WriteAllTextAsync($"{_folder}/key.pem", certificate.GetECDsaPrivateKey()!.ExportECPrivateKeyPem());
            string config = $$"""
                {"ca_file":"{{_folder}}/ca.pem","cert_file":"{{_folder}}/cert.pem","key_file":"{{_folder}}/key.pem",
                 "verify_incoming_rpc":true,"verify_outgoing":true,"verify_server_hostname":true,"primary_datacenter":"dc1",
                 "acl":{"enabled":true,"default_policy":"deny","token_ttl":"1s","tokens":{"master":"{{Root}}","agent":"{{Root}}"} } }
                """;
            Server = await Agent.StartAsync(new AgentOptions { Config = config, Flags = ["-hcl=use_streaming_backend = false"] });
            string[] flags = ["-node=c1", "-bind=127.0.0.1", "-client=127.0.0.1", "-data-dir=data", $"-retry-join={Server.LanAddress}"];
            _client = Agent.Launch(new AgentOptions { Server = false, Config = config, Flags = [.. flags, $"-https-port={_httpsPort}"] });
            await Cluster.Running(_client);
            await Until.True(async () => (await _client.Api.Put($"/v1/kv/ready?token={Root}")).Status == 200, "the client has a server");
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }

        public void Dispose()
        {
            _http1.Dispose();
            _http2.Dispose();
            _client?.Dispose();
            Server?.Dispose();
            _ca.Dispose();
            Directory.Delete(_folder, recursive: true);
        }

        internal Task<SseClient> OpenAsync(string route, string target, string? lastEventId = null) => SseClient.OpenAsync(
            route == "h2" ? _http2 : _http1,
            $"{(route == "server" ? $"http://{Server.HttpAddress}" : $"https://127.0.0.1:{_httpsPort}")}/v1/stream/{target}",
            lastEventId);

        private HttpClient CreateClient(Version version)
        {
            var handler = new SocketsHttpHandler { UseProxy = false, MaxResponseDrainSize = 0 };
            handler.SslOptions.CertificateChainPolicy = ChainPolicies.Create([_ca.Certificate]);
            return new HttpClient(handler) { DefaultRequestVersion = version, DefaultRequestHeaders = { Host = "localhost" } };
        }
    }
}
