using static Consul.Fast.Daemon.Tests.Cli.DoctorStubs;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Tests that <c>doctor</c> names the cause of an outage first, and offers no harmful command.</summary>
public sealed class DoctorOutageTests
{
    private const string Expired = "x509: certificate has expired or is not yet valid";

    [Theory]
    [InlineData("alive", "no reply within 3 seconds", "Gossip reports it as alive")]
    [InlineData("alive", Expired, "It is running, but TLS fails. The server's certificate or its CA has expired")]
    [InlineData("none", "x509: certificate signed by unknown authority", "The agents trust different CAs")]
    [InlineData("failed", "x509: certificate is valid for a, not server.dc1.consul", "must contain the name server.DATACENTER.DOMAIN")]
    public async Task Running_server_is_neither_removed_nor_abandoned(string status, string error, string cause)
    {
        foreach (string second in (string[])[Voter("s2"), Unreachable("s2", "failed", "connection refused")])
        {
            using StubAgent agent = CreateAgent(Voter("s1"), second, Unreachable("s3", status, error));
            string report = (await agent.Run("doctor")).Out;
            Assert.StartsWith($"CRITICAL  quorum: s3 is unreachable ({error})", report, StringComparison.Ordinal);
            Assert.Contains(cause, report.Split('\n')[0], StringComparison.Ordinal);
            Assert.DoesNotContain("operator raft", report, StringComparison.Ordinal);
            Assert.Equal(!error.StartsWith("x509", StringComparison.Ordinal), report.Contains("OK        acls, certificates", StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task Recovery_is_offered_when_the_missing_servers_are_down()
    {
        using StubAgent agent = CreateAgent(Voter("s1"), Unreachable("s2", "failed", "refused"), Unreachable("s3", "none", "refused"));
        Assert.Contains("$ consul-fast operator raft recover\n", (await agent.Run("doctor")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Client_names_the_TLS_error_of_its_RPCs()
    {
        using StubAgent agent = new StubAgent { Otherwise = (403, "ACL not found") }.Respond("GET /v1/status/leader", Expired, status: 500);
        Assert.Matches("^CRITICAL  membership: .* or its CA has expired", (await agent.Run("doctor")).Out);
    }

    [Fact]
    public async Task Members_with_one_node_ID_are_named()
    {
        using StubAgent agent = DoctorStubs.CreateAgent().Respond("GET /v1/agent/members", """
            [{"Name":"a","Status":1,"Tags":{"id":"x"}},{"Name":"b","Status":1,"Tags":{"id":"x"}},{"Name":"old","Status":3,"Tags":{"id":"x"}}]
            """);
        CliRun run = await agent.Run("doctor", "-only=membership");
        Assert.StartsWith("WARNING   membership: a, b have the same node ID, x.", run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Ignored_idempotency_keys_are_reported()
    {
        string server = DoctorStubs.Voter("s1").Replace("\"Version\"", "\"IgnoresIdempotencyKeys\":true,\"Version\"", StringComparison.Ordinal);
        using StubAgent agent = DoctorStubs.CreateAgent(server);
        CliRun run = await agent.Run("doctor", "-only=versions");
        Assert.StartsWith("WARNING   versions: applications send an Idempotency-Key", run.Out, StringComparison.Ordinal);
        Assert.Contains("raise-level", run.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(3, 0, 5, true, true)]
    [InlineData(3, 2, 5, false, true)]
    [InlineData(3, 0, 1, true, false)]
    [InlineData(1, 0, 5, false, false)]
    public async Task Settings_for_a_faster_failover_are_named(int voters, int level, int multiplier, bool namesLevel, bool namesMultiplier)
    {
        string fields = $"\"StateLevel\":{level},\"RaftMultiplier\":{multiplier},\"Version\"";
        using StubAgent agent =
            CreateAgent([.. Enumerable.Range(1, voters).Select(i => Voter($"s{i}").Replace("\"Version\"", fields, StringComparison.Ordinal))]);
        string report = (await agent.Run("doctor", "-only=versions")).Out;
        Assert.Equal(namesLevel, report.Contains("operator raft raise-level 2`. No server can return", StringComparison.Ordinal));
        Assert.Equal(namesMultiplier, report.Contains("takes 5 to 10 s. With performance.raft_multiplier = 1", StringComparison.Ordinal));
        Assert.EndsWith("OK        versions", report.TrimEnd(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(79, 100, "NOTE      kv: the KV store has 79 MiB, of which 1 MiB are history. That is 79% of the limit of 100 MiB on s1")]
    [InlineData(80, 100, "WARNING   kv: the KV store has 80 MiB")]
    [InlineData(99, 100, "CRITICAL  kv: the KV store has 99 MiB")]
    [InlineData(99, 100, "on s1. Writes that would exceed it are rejected. Delete keys")]
    [InlineData(99, 400, "99% of the limit of 100 MiB on s2. The leader does not enforce that limit")]
    [InlineData(99, 0, "99% of the limit of 100 MiB on s2. The leader does not enforce that limit")]
    public async Task Size_of_the_KV_store_is_compared_with_the_lowest_limit(int sizeMiB, int leaderLimitMiB, string expected)
    {
        using StubAgent agent = DoctorStubs.CreateAgent(Describe("s1", "10.0.0.1", leaderLimitMiB), Describe("s2", "10.0.0.2", 100));
        Assert.Contains(expected, (await agent.Run("doctor", "-only=kv")).Out, StringComparison.Ordinal);

        string Describe(string name, string address, int limitMiB) => DoctorStubs.Voter(name).Replace(
            "\"Report\":{",
            $$""" "Address":"{{address}}:8300","Report":{"KVStoreBytes":{{sizeMiB << 20}},"KVHistoryBytes":1048576,"KVStoreLimitBytes":{{limitMiB << 20}}, """,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Plain_HTTP_to_an_HTTPS_port_is_named()
    {
        using var agent = new StubAgent { Otherwise = (400, "Client sent an HTTP request to an HTTPS server.") };
        Assert.StartsWith("CRITICAL  certificates: the agent's port requires TLS", (await agent.Run("doctor")).Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("[]", null, "the cluster is not bootstrapped yet: the servers are waiting until bootstrap_expect of them have joined")]
    [InlineData("[]", "\"expect\":\"3\"", "the cluster is not bootstrapped yet: 1 of 3 servers have joined (s1). Start the other servers")]
    [InlineData("[]", "\"expect\":\"1\"", "the cluster is not bootstrapped yet: 1 of 1 servers have joined. Check that they agree")]
    [InlineData("[]", "\"dc\":\"dc1\"", "the cluster is not bootstrapped yet: no server sets bootstrap_expect")]
    [InlineData("[]", "\"cluster\":\"a\"", "the queried server is waiting for the leader to add it to the cluster of s1")]
    [InlineData("[\"10.0.0.1:8300\"]", null, "there is no leader, so writes are unavailable")]
    public async Task Missing_leader_is_explained_without_a_valid_token(string peers, string? tags, string cause)
    {
        using StubAgent agent = new StubAgent { Otherwise = (403, "ACL not found") }
            .Respond("GET /v1/status/leader", "\"\"").Respond("GET /v1/status/peers", peers);
        if (tags is not null) agent.Respond("GET /v1/agent/members", $$"""[{"Name":"s1","Status":1,"Tags":{"role":"consul",{{tags}} } }]""");
        CliRun run = await agent.Run("doctor");
        Assert.Equal(2, run.Exit);
        Assert.StartsWith($"CRITICAL  quorum: {cause}", run.Out, StringComparison.Ordinal);
        Assert.Equal(peers == "[]" ? 1 : 0, run.Out.Split('\n').Count(static line => line.Contains("agent_recovery", StringComparison.Ordinal)));
        Assert.DoesNotContain("raft recover", run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Emptied_server_does_not_call_its_cluster_new()
    {
        using StubAgent agent = CreateAgent(
                """{"ID":"a","Node":"s1","Status":"alive","Answers":true,"Report":{}}""",
                """{"ID":"b","Node":"s2","Status":"alive","Answers":true,"Report":{"LastIndex":9}}""")
            .Respond("GET /v1/status/leader", "\"\"").Respond("GET /v1/status/peers", "[]");
        string report = (await agent.Run("doctor")).Out;
        Assert.StartsWith("CRITICAL  quorum: the queried server is waiting for the leader to add it to the cluster of s2", report, StringComparison.Ordinal);
        Assert.DoesNotMatch("first leader|bootstrap", report);
    }

    [Fact]
    public async Task Restarted_server_without_a_leader_is_sent_only_one_read_that_it_holds()
    {
        using StubAgent agent = CreateAgent(Voter("s1")).Respond("GET /v1/status/leader", "\"\"")
            .Respond("GET /v1/config/proxy-defaults?stale=", "", status: 0);
        Assert.Contains("UNKNOWN   services, settings: not checked, because a restarted server", (await agent.Run("doctor")).Out, StringComparison.Ordinal);
        Assert.Single(agent.Requests, static request => request.Contains("stale", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(200, "\"10.1.0.1:8300\"", 1, "OK        federation")]
    [InlineData(200, "\"\"", 1, "CRITICAL  federation: datacenter dc2 has no leader\n          $ consul-fast doctor -datacenter=dc2")]
    [InlineData(500, RpcErrors.DatacenterUnreachable, 4, "All its servers have failed: far.dc2. Start them")]
    [InlineData(500, "connection refused", 1, "their RPC port (8300 by default) is reachable")]
    [InlineData(500, Expired, 1, "or its CA has expired")]
    [InlineData(429, "", 1, "UNKNOWN   federation: dc2: ")]
    public async Task Federated_datacenter_is_checked(int status, string leader, int gossipStatus, string expected)
    {
        using StubAgent agent = CreateAgent(Voter("s1")).Respond("GET /v1/catalog/datacenters", """["dc1","dc2"]""")
            .Respond("GET /v1/status/leader?dc=dc2", leader, status)
            .Respond("GET /v1/agent/members?wan=1", $$"""[{"Name":"far.dc2","Status":{{gossipStatus}},"Tags":{"dc":"dc2"} }]""");
        Assert.Contains(expected, (await agent.Run("doctor", "-only=federation")).Out, StringComparison.Ordinal);
        Assert.Equal(0, (await agent.Run("doctor", "-only=cluster")).Exit);
    }

    [Fact]
    public async Task Unknown_primary_datacenter_precedes_its_symptoms()
    {
        using StubAgent agent = CreateAgent(Voter("s1").Replace("\"Version\"", "\"AuthorityDown\":true,\"Version\"", StringComparison.Ordinal))
            .Respond("GET /v1/agent/self", Self().Replace("\"Server\"", "\"PrimaryDatacenter\":\"dc0\",\"Server\"", StringComparison.Ordinal));
        Assert.Matches(
            "(?s)^CRITICAL  federation: the primary datacenter dc0 is unreachable.*the Connect CA is not initialized", (await agent.Run("doctor")).Out);
    }

    [Theory]
    [InlineData("\"AuthorityDown\":true,\"CAError\":\"sealed\"", "CRITICAL +certificates: the Connect CA on s1 cannot issue service certificates: sealed")]
    [InlineData("\"CAWarning\":\"short token\"", "WARNING +certificates: the Connect CA on s1 needs attention: short token")]
    public async Task Problem_of_the_CA_provider_is_named(string fields, string finding)
    {
        using StubAgent agent = CreateAgent(Voter("s1").Replace("\"Version\"", fields + ",\"Version\"", StringComparison.Ordinal));
        Assert.Matches(finding, (await agent.Run("doctor")).Out);
    }

    [Fact]
    public async Task Selected_datacenter_that_is_down_is_one_finding()
    {
        using StubAgent agent = new StubAgent { Otherwise = (500, RpcErrors.DatacenterUnreachable) };
        CliRun run = await agent.Run("doctor", "-datacenter=dc2");
        Assert.StartsWith("CRITICAL  federation: datacenter dc2 is unreachable", run.Out, StringComparison.Ordinal);
        Assert.DoesNotContain(agent.Requests, static request => request.Contains("/operator/", StringComparison.Ordinal));
    }

    private static string Unreachable(string name, string status, string error) =>
        $$"""{"ID":"{{name}}","Node":"{{name}}","Status":"{{status}}","InRaft":true,"Voter":true,"Answers":false,"Error":"{{error}}"}""";
}
