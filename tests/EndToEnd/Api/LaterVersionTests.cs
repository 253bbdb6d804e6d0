using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Flags, fields and files from Consul 1.11 and later either work or are rejected with a reason.</summary>
public sealed class LaterVersionTests(SharedAgent shared) : IClassFixture<SharedAgent>
{
    private readonly Agent _agent = shared.Agent;

    [Fact]
    public async Task Members_are_filtered()
    {
        Assert.Contains("n1", (await _agent.Run("members", "-filter=Tags.role == consul")).Out, StringComparison.Ordinal);
        Assert.Equal("[]", (await _agent.Api.Get("/v1/agent/members?filter=Name!=n1")).Text);
        Assert.Contains("Selector \"Nme\" is not valid", (await _agent.Run("members", "-filter=Nme == x")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Entries_are_filtered()
    {
        (await _agent.Api.Put("/v1/config", """{"Kind":"service-defaults","Name":"a","Protocol":"http"}""")).Expect(200);
        (await _agent.Api.Put("/v1/config", """{"Kind":"service-defaults","Name":"b","Protocol":"tcp"}""")).Expect(200);
        Assert.Equal("b\n", (await _agent.Run("config", "list", "-kind=service-defaults", "-filter=Protocol == tcp")).Out);
        (await _agent.Api.Get("/v1/config/service-router?filter=Protocol==tcp")).Expect(500);
    }

    [Fact]
    public async Task Watches_are_filtered()
    {
        foreach (string node in (string[])["seen", "hidden"])
            (await _agent.Api.Put("/v1/catalog/register", $$"""{"Node":"{{node}}","Address":"127.0.0.1"}""")).Expect(200);
        string shown = (await _agent.Run("watch", "-type=nodes", "-filter=Node == seen")).Out;
        Assert.Contains("seen", shown, StringComparison.Ordinal);
        Assert.DoesNotContain("hidden", shown, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("catalog/register", """{"Node":"p","Address":"127.0.0.1","Partition":"default","PeerName":"","Locality":null}""", 200, "true")]
    [InlineData("catalog/register", """{"Node":"p","Address":"127.0.0.1","Partition":"a"}""", 400, "partition \"a\" does not exist, use \"default\"")]
    [InlineData("catalog/register", """{"Node":"p","Address":"127.0.0.1","PeerName":"default"}""", 500, "cannot register requests with PeerName in them")]
    [InlineData("agent/check/register", """{"Name":"c","OSService":"x","Interval":"1s"}""", 400, "os_service checks work on Windows only")]
    [InlineData("config", """{"Kind":"control-plane-request-limit","Name":"a"}""", 400, "Config entry kind \"control-plane-request-limit\" is not supported.")]
    [InlineData("config", """{"Kind":"sameness-group","Name":"a"}""", 400, "is not supported: it is a Consul Enterprise feature.")]
    public async Task Bodies_that_use_unsupported_features_are_rejected(string path, string body, int status, string end) =>
        Assert.EndsWith(end, (await _agent.Api.Put("/v1/" + path, body)).Expect(status).Text, StringComparison.Ordinal);

    [Fact]
    public async Task H2ping_without_TLS_is_read_from_a_file_and_persisted()
    {
        string file = Path.Combine(_agent.Folder, "ping.hcl");
        await File.WriteAllTextAsync(
            file, $$"""service { name = "h2" check { h2ping = "{{_agent.HttpAddress}}" h2ping_use_tls = false interval = "1h" } }""");
        Assert.Equal("", (await _agent.Run("services", "register", file)).Error);
        string retained = await File.ReadAllTextAsync(Assert.Single(Directory.GetFiles(Path.Combine(_agent.DataDir, "checks"))));
        Assert.Contains("\"H2PingUseTLS\":false", retained, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Validate_names_what_has_no_effect()
    {
        string file = Path.Combine(_agent.Folder, "later.hcl");
        await File.WriteAllTextAsync(file, $$"""
            data_dir = "{{_agent.Folder}}"
            bind_addr = "127.0.0.1"
            peering { enabled = true }
            cloud { client_secret = "secret" }
            raft_logstore { backend = "wal" }
            raft_boltdb { NoFreelistSync = true }
            """);
        CommandResult result = await CommandResult.Create(["validate", file]);
        Assert.Equal(
            """
            cloud has no effect: this binary does not connect to HCP
            these keys have no effect here: raft_logstore, raft_boltdb

            """,
            result.Error);
        Assert.Equal(0, result.Exit);
    }

    [Theory]
    [InlineData("allow", "allow", 0)]
    [InlineData("deny", "deny", 0)]
    [InlineData("deny", "allow", 0)]
    [InlineData("denny", "deny", 1)]
    public async Task Default_intention_policy_must_be_allow_or_deny(string intentions, string access, int exit)
    {
        string file = Path.Combine(_agent.Folder, "policy.hcl");
        await File.WriteAllTextAsync(file, $$"""
            data_dir = "{{_agent.Folder}}"
            bind_addr = "127.0.0.1"
            default_intention_policy = "{{intentions}}"
            acl { enabled = true default_policy = "{{access}}" }
            """);
        Assert.Equal(exit, (await CommandResult.Create(["validate", file])).Exit);
    }

    [Fact]
    public async Task Commands_accept_a_path_prefix_and_reject_a_partition()
    {
        (await _agent.Api.Put("/v1/kv/proxy/v1/kv/k", "behind")).Expect(200);
        Assert.Equal(
            "behind\n", (await CommandResult.Create(["kv", "get", $"-http-addr=http://{_agent.HttpAddress}/v1/kv/proxy/", "k"])).Out);
        CommandResult rejected = await CommandResult.Create(["members", $"-http-addr={_agent.HttpAddress}"], new() { ["CONSUL_PARTITION"] = "a" });
        Assert.EndsWith("CONSUL_PARTITION=a: Partitions are a Consul Enterprise feature\n", rejected.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("catalog/nodes")]
    [InlineData("kv/key")]
    public async Task Partition_in_a_header_is_rejected(string path)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { DefaultRequestHeaders = { { "X-Consul-Partition", "a" } } };
        using HttpResponseMessage response = await http.GetAsync(new Uri($"http://{_agent.HttpAddress}/v1/{path}"));
        Assert.Contains("Invalid header", (await AgentResponse.Read(response)).Expect(400).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task CA_root_uses_the_configured_TTL()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = """{"connect":{"enabled":true,"ca_config":{"root_cert_ttl":"9000h"}}}""" });
        AgentResponse roots = null!;
        await Until.True(async () => (roots = await agent.Api.Get("/v1/connect/ca/roots")).Text.Contains("NotAfter", StringComparison.Ordinal), "a root");
        DateTimeOffset Time(string name) => roots.Json.GetProperty("Roots")[0].GetProperty(name).GetDateTimeOffset();
        Assert.Equal(TimeSpan.FromHours(9000), Time("NotAfter") - Time("NotBefore"));
    }

    [Fact]
    public async Task Tokens_are_listed_by_service()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = """{"acl":{"enabled":true,"tokens":{"master":"root"}}}""" });
        await Until.True(
            async () => (await agent.Api.Put("/v1/acl/token?token=root", """{"ServiceIdentities":[{"ServiceName":"web"}]}""")).Status == 200, "a token");
        Assert.Contains("\"web\"", (await agent.Api.Get("/v1/acl/tokens?token=root&servicename=web")).Text, StringComparison.Ordinal);
        Assert.Equal("[]", (await agent.Api.Get("/v1/acl/tokens?token=root&servicename=db")).Text);
    }
}
