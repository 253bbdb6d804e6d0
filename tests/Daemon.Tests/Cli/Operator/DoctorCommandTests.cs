using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Cli.Doctor;
using static Consul.Fast.Daemon.Tests.Cli.DoctorStubs;

namespace Consul.Fast.Daemon.Tests.Cli;

public sealed class DoctorCommandTests
{
    private const string FailingService = """
        [{"Node":"n2","Services":[{"ID":"api-1","Service":"api"}],"Checks":[{"CheckID":"serfHealth","Status":"passing"},
        {"CheckID":"c","Name":"port","Status":"critical","ServiceID":"api-1","ServiceName":"api","Type":"tcp","Output":"refused\nmore"}]}]
        """;

    [Theory]
    [InlineData("file /etc/consul.d/acl.conf", "ADVISORY", 0)]
    [InlineData("environment variable CONSUL_FAST_ACL_ENABLD", "WARNING", 2)]
    [InlineData("environment variable CONSUL_CONFIG_DIR", "WARNING", 2)]
    [InlineData("environment variable CONSUL_FAST_OPTS", "ADVISORY", 0)]
    [InlineData("environment variable CONSUL_ACL_TOKEN", "ADVISORY", 0)]
    [InlineData("environment variable CONSUL_ACL_TOKEN_FILE", "ADVISORY", 0)]
    [InlineData("environment variable CONSUL_ACL_TOKENS_INITIAL_MANAGEMENT", "WARNING", 2)]
    [InlineData("environment variable CONSUL_ACL_ENABLED", "WARNING", 2)]
    public async Task Ignored_source_is_named(string source, string severity, int exit)
    {
        using StubAgent agent = CreateAgent(Voter("s1"))
            .Respond("GET /v1/agent/self", Self(stats: $$""" "configuration":{"ignored_sources":"{{source}}"} """));

        CliRun run = await agent.Run("doctor", "-only=settings");

        Assert.Matches($"{severity} +settings: s1 ignores the {source}", run.Out);
        Assert.Equal(exit, run.Exit);
    }

    [Theory]
    [InlineData("autopilot.disable_upgrade_migration", 0)]
    [InlineData("build_date, revision, version", 0)]
    [InlineData("autopilot.disable_upgrade_migration, autopilot.redundancy_zone_tag", 2)]
    public async Task Setting_that_a_deployment_sets_by_itself_is_accepted(string keys, int exit)
    {
        using StubAgent agent = CreateAgent(Voter("s1"))
            .Respond("GET /v1/agent/self", Self(stats: $$""" "configuration":{"without_effect":"{{keys}}"} """));

        CliRun run = await agent.Run("doctor", "-only=settings");

        Assert.DoesNotContain("disable_upgrade_migration", run.Out, StringComparison.Ordinal);
        Assert.Equal(exit, run.Exit);
    }

    [Fact]
    public async Task Each_server_problem_is_reported_with_its_fix()
    {
        const string Sick = """
            {"ID":"s2","Node":"s2","Status":"alive","InRaft":true,"Voter":true,"Answers":true,"ClockAhead":-90000000000,
            "Report":{"Version":"0.2.0","DiskBytes":100000000000,"DiskFreeBytes":50000,"CertificateEnd":1700000000,"Leader":"10.0.0.1:8300"}}
            """;
        const string Dead = """{"ID":"c","Node":"s3","Status":"failed","InRaft":true,"Voter":true,"Answers":false,"Error":"refused"}""";
        using StubAgent agent = CreateAgent(Voter("s1"), Sick, Dead);
        CliRun run = await agent.Run("doctor");
        Assert.Equal((2, ""), (run.Exit, run.Error));
        Assert.Equal(
            """
            CRITICAL  disks: s2 has 0.0 GB free for its data directory; its writes will fail when the disk is full
                      $ df -h
            CRITICAL  certificates: the certificate of s2 expired at 2023-11-14 22:13 UTC
                      $ consul-fast tls cert renew CERTIFICATE
            CRITICAL  quorum: s3 is unreachable (refused); one more failure stops writes. Start it, or remove it if it is permanently lost
                      $ consul-fast operator raft remove-peer -id=c
            WARNING   clocks: the clock of s2 is 1m30s behind the queried server
                      $ timedatectl set-ntp true
            WARNING   versions: the servers run different versions: s1 0.1.0, s2 0.2.0. Finish the upgrade
            OK        acls, dns, gossip keys, membership, services, settings

            """,
            run.Out);
    }

    [Theory]
    [InlineData("true", "WARNING   quorum: s2 is a non-voter")]
    [InlineData("false", "CRITICAL  quorum: the cluster is not bootstrapped yet")]
    public async Task Non_voters_are_reported(string isFormed, string finding)
    {
        using StubAgent agent = CreateAgent(
            $$"""{"ID":"s1","Node":"s1","Status":"alive","InRaft":{{isFormed}},"Voter":{{isFormed}},"Answers":true,{{Report}} }""",
            $$"""{"ID":"s2","Node":"s2","Status":"alive","InRaft":{{isFormed}},"Voter":false,"Answers":true,{{Report}} }""");
        CliRun run = await agent.Run("doctor");
        Assert.Equal(2, run.Exit);
        Assert.StartsWith(finding, run.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("recover", run.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(new[] { 3, 3 }, "CRITICAL  quorum: the cluster has 2 of the 3 servers in bootstrap_expect (left or failed: gone); one more")]
    [InlineData(new[] { 5, 5, 5, 0 }, "WARNING   quorum: the cluster has 4 of the 5 servers in bootstrap_expect (left or failed: gone). Start")]
    [InlineData(new[] { 3, 3, 3 }, "OK        membership, quorum")]
    [InlineData(new[] { 3, 5, 5 }, "OK        membership, quorum")]
    public async Task Removed_server_is_found_through_bootstrap_expect(int[] expectations, string expected)
    {
        using StubAgent agent = CreateAgent([.. expectations.Select(static (expect, i) => Voter($"s{i}", expect))])
            .Respond("GET /v1/agent/members", """
                [{"Name":"s0","Status":1,"Tags":{"role":"consul"}},{"Name":"gone","Status":3,"Tags":{"role":"consul"}},
                {"Name":"client","Status":4,"Tags":{"role":"node"}}]
                """);
        Assert.StartsWith(expected, (await agent.Run("doctor", "-only=cluster")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cluster_that_was_shrunk_and_tolerates_a_failure_gets_an_advisory()
    {
        string[] names = ["s1", "s2", "s3"];
        IEnumerable<string> members = names.Select(static name => $$$"""{"Name":"{{{name}}}","Status":1,"Tags":{"role":"consul"}}""");
        using StubAgent agent = CreateAgent([.. names.Select(static name => Voter(name, expect: 5))])
            .Respond("GET /v1/agent/members", $"[{string.Join(',', members)}]");
        CliRun run = await agent.Run("doctor", "-only=cluster");
        Assert.Equal(0, run.Exit);
        Assert.StartsWith("ADVISORY  quorum: the cluster has 3 of the 5 servers", run.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("connection refused", 0, "ADVISORY ")]
    [InlineData("Member 's2' part of wrong cluster 'a' (expected 'b')", 2, "WARNING  ")]
    public async Task Single_leader_gets_a_warning_only_if_a_peer_rejects_it(string error, int exit, string severity)
    {
        using StubAgent agent = CreateAgent(Voter("s1")).Respond("GET /v1/agent/self", Self(stats: $$""" "join":{"last_error":"{{error}}"} """));
        CliRun run = await agent.Run("doctor", "-only=cluster");
        Assert.Equal(exit, run.Exit);
        Assert.StartsWith($"{severity} membership: s1 has not joined another agent", run.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("acl.initial_tokens.agent, bootstrap, bootstrap_expect, encrypt, initial_state_level, restore, retry_join", 0, "OK ")]
    [InlineData("restore, retry_join_wan", 2, "WARNING   settings: retry_join_wan on s1 was changed and requires a restart")]
    public async Task Settings_that_only_form_a_cluster_need_no_restart(string keys, int exit, string start)
    {
        using StubAgent agent = CreateAgent(Voter("s1")).Respond(
            "GET /v1/agent/self", Self(stats: $$""" "serf_lan":{"encrypted":"true"},"configuration":{"wait_for_restart":"{{keys}}"} """));
        CliRun run = await agent.Run("doctor");
        Assert.Equal(exit, run.Exit);
        Assert.StartsWith(start, run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Common_version_is_shown_on_request()
    {
        using StubAgent agent = CreateAgent(Voter("s1"), Voter("s2"));
        Assert.Equal("NOTE      versions: all servers run Consul.Fast 0.1.0\nOK        versions\n", (await agent.Run("doctor", "-only=versions")).Out);
        Assert.Contains("all servers run Consul.Fast 0.1.0", (await agent.Run("doctor", "-format=json")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Voter_in_an_outdated_configuration_does_not_count()
    {
        using StubAgent agent = CreateAgent(Voter("s1"), Voter("s2"), Voter("back"));
        Assert.StartsWith(
            "WARNING   quorum: back is not a voter in the leader's Raft configuration", (await agent.Run("doctor")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Gossip_key_problems_are_reported_without_the_keys()
    {
        using StubAgent agent = CreateAgent(Voter("s1"))
            .Respond("GET /v1/operator/keyring", """[{"WAN":false,"Datacenter":"dc1","NumNodes":3,"Keys":{"x=":3,"secret=":2},"PrimaryKeys":{"x=":2,"secret=":1}}]""");
        CliRun run = await agent.Run("doctor");
        Assert.Equal(2, run.Exit);
        Assert.Contains("CRITICAL  gossip keys: a key is installed on only 2 of 3 members of the dc1 LAN pool", run.Out, StringComparison.Ordinal);
        Assert.Contains("use 2 different primary keys", run.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unhealthy_services_are_reported_without_advice_to_delete_them()
    {
        using StubAgent agent = CreateAgent(Voter("s1")).Respond("GET /v1/internal/ui/nodes?stale=", FailingService[..^1] + """
            ,{"Node":"n1","Services":[{"ID":"db","Service":"db"}],"Checks":[{"CheckID":"serfHealth","Status":"critical"}]},
            {"Node":"n3","Services":[{"ID":"postgres"}],"Checks":[]},
            {"Node":"n4","Meta":{"external-node":"true"},"Services":[{"ID":"cloud"}],"Checks":[]},
            {"Node":"s1","Services":[{"ID":"a","Service":"a"}],"Checks":[{"CheckID":"_service_maintenance:a","Status":"critical","ServiceID":"a","Notes":"disk"}]}]
            """);
        CliRun run = await CliRun.Create("doctor", "-only=services", $"-http-addr={agent.Address}");
        Assert.Equal(
            $"""
            WARNING   services: api has no healthy instance (1 critical): api-1 on n2 is critical; failing check "port": refused
                      $ curl 'http://{agent.Address}/v1/health/service/api?pretty='
            WARNING   services: db has no healthy instance (1 critical): the agent on n1 has failed
                      $ curl 'http://{agent.Address}/v1/health/service/db?pretty='
            WARNING   services: n3 has no agent and no checks, so its service postgres is always reported as healthy. If this is intended, register the node with the metadata external-node=true
                      $ curl 'http://{agent.Address}/v1/catalog/node/n3?pretty='
            ADVISORY  services: the agent on n1 has failed, so its services are excluded from DNS and health queries. Restart the agent, or restore the network to it
                      $ curl 'http://{agent.Address}/v1/health/node/n1?pretty='
            ADVISORY  services: a has no healthy instance (1 in maintenance): a on s1 is in maintenance mode (disk). When the work is done, disable it on s1
                      $ consul-fast maint -http-addr={agent.Address} -disable -service=a

            """,
            run.Out);
    }

    [Fact]
    public void Remedies_use_the_specified_connection_settings_and_never_the_token()
    {
        var settings = new ClientSettings
        {
            Address = "https://10.0.0.1:8501/api",
            CaFile = "my ca.pem",
            TlsServerName = "localhost",
            Token = "secret",
            Datacenter = "dc2",
        };
        var remedies = new Remedies("consul", [("ca-file", "my ca.pem")], settings);
        Assert.Equal(
            "curl --cacert 'my ca.pem' --connect-to ::10.0.0.1:8501 -H \"X-Consul-Token: $CONSUL_HTTP_TOKEN\" 'https://localhost/api/v1/x?dc=dc2&pretty='",
            remedies.FormatCurl("/v1/x"));
        Assert.Equal("consul snapshot save -ca-file='my ca.pem' -datacenter=dc2 a.snap", remedies.FormatForDatacenter("snapshot save", "a.snap"));
        Assert.Equal(
            "curl --unix-socket /run/a.sock -H \"X-Consul-Token: $(cat t)\" 'http://localhost/v1/x?pretty='",
            new Remedies("consul", [], new ClientSettings { Address = "unix:///run/a.sock", TokenFile = "t" }).FormatCurl("/v1/x"));
    }

    [Fact]
    public async Task Disabled_protections_are_advisories_and_not_listed_as_healthy()
    {
        using StubAgent agent = CreateAgent(Voter("s1")).Respond("GET /v1/agent/self", Self(config: "", stats: """ "serf_lan":{"encrypted":"false"} """));
        CliRun run = await agent.Run("doctor");
        Assert.Equal(0, run.Exit);
        Assert.Contains("ADVISORY  certificates: s1 does not use TLS for RPCs", run.Out, StringComparison.Ordinal);
        Assert.Contains("ADVISORY  gossip keys: gossip is not encrypted on s1", run.Out, StringComparison.Ordinal);
        Assert.Contains("ADVISORY  acls: ACLs are disabled on s1", run.Out, StringComparison.Ordinal);
        Assert.EndsWith("OK        clocks, disks, membership, quorum, services, settings, versions\n", run.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\"VerifyIncoming\":true", "\"VerifyIncoming\":false", "certificates: s1 accepts RPCs without a client certificate")]
    [InlineData("Hostname\":true", "Hostname\":false", "certificates: s1 accepts any agent's certificate as a server certificate")]
    [InlineData("EncryptVerifyIncoming\":true", "EncryptVerifyIncoming\":false", "gossip keys: s1 allows unencrypted gossip")]
    [InlineData("deny", "allow", "acls: s1 allows requests that match no rule")]
    public async Task Partly_enabled_protection_is_an_advisory(string secure, string insecure, string finding)
    {
        using StubAgent agent = CreateAgent(Voter("s1")).Respond("GET /v1/agent/self", Self(Secured.Replace(secure, insecure, StringComparison.Ordinal)));
        Assert.StartsWith($"ADVISORY  {finding}", (await agent.Run("doctor")).Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\"join\":{\"last_error\":\"No installed keys could decrypt the message\"}", "", "its gossip key differs")]
    [InlineData("\"join\":{\"last_error\":\"Remote state is encrypted and encryption is not configured\"}", "", "the agent has no key")]
    [InlineData("\"join\":{\"last_error\":\"Encryption is configured but remote state is not encrypted\"}", "", "or is not a gossip port")]
    [InlineData("\"join\":{\"last_error\":\"Member 's2' part of wrong datacenter 'dc2'\"}", "", "belongs to another datacenter")]
    [InlineData("\"join\":{\"last_error\":\"connection refused\"}", "", "connection refused. Check the addresses in retry_join")]
    [InlineData("\"serf_lan\":{\"members\":\"4\"}", "", "no server in it is alive")]
    [InlineData("", "\"RetryJoinLAN\":[\"provider=vsphere\"]", "provider vsphere is not supported")]
    [InlineData("", "\"RetryJoinLAN\":[\"provider=aws tag_key=k\"]", "cloud auto-join has found no server")]
    [InlineData("", "", "Set retry_join")]
    public async Task Client_without_servers_reports_the_cause(string stats, string config, string cause)
    {
        using StubAgent agent = new StubAgent { Otherwise = (500, "No known Consul servers") }.Respond("GET /v1/agent/self", Self(config, stats));
        CliRun run = await agent.Run("doctor", "-only=cluster");
        Assert.Equal(2, run.Exit);
        Assert.StartsWith("CRITICAL  membership: ", run.Out, StringComparison.Ordinal);
        Assert.Contains(cause, run.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("No known Consul servers", "the agent knows no server. The usual causes")]
    [InlineData("rpc error making call: EOF", "the agent cannot send RPCs to the servers")]
    public async Task Client_that_cannot_resolve_the_token_is_still_diagnosed(string error, string finding)
    {
        using StubAgent agent = new StubAgent { Otherwise = (403, "ACL not found") }.Respond("GET /v1/status/leader", error, status: 500);
        Assert.StartsWith($"CRITICAL  membership: {finding}", (await agent.Run("doctor")).Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("anonymous", "true", "none", "none", 0, "ADVISORY  dns: ACLs block DNS lookups on s1: the anonymous token cannot read nodes and services")]
    [InlineData("default", "false", "none", "none", 0, "ADVISORY  dns: DNS lookups on s1 fail, because the default token does not exist")]
    [InlineData("dns", "true", "none", "all", 2, "WARNING   dns: ACLs block DNS lookups on s1: the dns token cannot read nodes")]
    [InlineData("dns", "false", "none", "none", 2, "WARNING   dns: DNS lookups on s1 fail, because the dns token does not exist")]
    [InlineData("default", "true", "some", "all", 0, "ADVISORY  dns: DNS on s1 omits the nodes that the default token cannot read")]
    public async Task Dns_token_without_access_is_reported(string token, string isValid, string nodes, string services, int exit, string finding)
    {
        using StubAgent agent = CreateAgent(Voter("s1"))
            .Respond("GET /v1/internal/dns/access", $$"""{"Token":"{{token}}","IsValid":{{isValid}},"Nodes":"{{nodes}}","Services":"{{services}}"}""");
        CliRun run = await agent.Run("doctor");
        Assert.Equal(exit, run.Exit);
        Assert.StartsWith(finding, run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Consul_servers_are_checked_through_autopilot_state()
    {
        using StubAgent agent = CreateAgent().Respond("GET /v1/operator/servers", "", status: 404)
            .Respond("GET /v1/agent/members", """[{"Name":"s1","Status":1,"Tags":{"role":"consul","expect":"3"}}]""")
            .Respond("GET /v1/operator/autopilot/state", """
                {"Servers":{"a":{"Name":"s1","Healthy":true,"NodeStatus":"alive","Version":"1.10.12"},
                "b":{"Name":"s2","Healthy":false,"NodeStatus":"failed","Version":"1.10.12"}}}
                """);
        CliRun run = await agent.Run("doctor");
        Assert.Equal(2, run.Exit);
        Assert.Contains("CRITICAL  quorum: s2 is unhealthy (gossip status: failed)\n", run.Out, StringComparison.Ordinal);
        Assert.Contains("CRITICAL  quorum: the cluster has 2 of the 3 servers", run.Out, StringComparison.Ordinal);
        Assert.Contains("UNKNOWN   backups, certificates, clocks, disks, kv, performance: not reported by servers running Consul", run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cluster_check_passes_while_some_servers_still_run_Consul()
    {
        string consul = $$"""
            {"ID":"s2","Node":"s2","Status":"alive","InRaft":true,"Voter":true,"Answers":true,"Error":"{{RpcErrors.UnknownMethod("Operator.ServerReport")}}"}
            """;
        using StubAgent agent = CreateAgent(Voter("s1"), consul).Respond("GET /v1/operator/autopilot/state", """
            {"Servers":{"a":{"Name":"s1","Healthy":true,"Status":"leader"},"b":{"Name":"s2","Healthy":true,"Status":"voter"}}}
            """);
        Assert.Equal(new CliRun(0, "OK        membership, quorum\n", ""), await agent.Run("doctor", "-only=cluster"));
    }

    [Fact]
    public async Task Checks_denied_by_acls_are_reported_and_affect_the_exit_code()
    {
        using StubAgent agent = new StubAgent { Otherwise = (403, "Permission denied") }
            .Respond("GET /v1/status/leader", "\"10.0.0.1:8300\"").Respond("GET /v1/internal/ui/nodes?stale=", "[]");
        agent.Headers["X-Consul-Default-Acl-Policy"] = "deny";
        CliRun run = await agent.Run("doctor");
        Assert.Equal(1, run.Exit);
        Assert.Contains("quorum, replication, versions: Unexpected response code: 403 (Permission denied) (requires operator:read)\n", run.Out, StringComparison.Ordinal);
        Assert.EndsWith(
            "UNKNOWN   services: ACLs hide nodes or services from this token (requires node:read and service:read)\nOK        membership\n",
            run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cluster_check_ignores_failing_services_and_needs_only_operator_read()
    {
        using StubAgent agent = CreateAgent(Voter("s1")).Respond("GET /v1/internal/ui/nodes?stale=", FailingService)
            .Respond("GET /v1/agent/self", "Permission denied", status: 403);
        Assert.Equal(2, (await agent.Run("doctor")).Exit);
        Assert.Equal(new CliRun(0, "OK        membership, quorum\n", ""), await agent.Run("doctor", "-wait", "-only=cluster"));
    }

    [Fact]
    public async Task Wait_retries_until_the_problem_is_resolved()
    {
        using StubAgent agent = CreateAgent(Voter("s1", 2)).Respond("GET /v1/agent/members", "[]");
        Task<CliRun> waiting = agent.Run("doctor", "-wait", "-only=cluster", "-format=json");
        await Until.True(() => agent.Requests.Count > 3, () => "the first attempt has listed the servers");
        agent.Respond("GET /v1/operator/servers", $"[{Voter("s1", 2)},{Voter("s2", 2)}]");
        CliRun run = await waiting.WaitAsync(Until.Deadline);
        Assert.Equal(0, run.Exit);
        Assert.StartsWith("Waiting: the cluster has 1 of the 2 servers", run.Error, StringComparison.Ordinal);
        using JsonDocument report = JsonDocument.Parse(run.Out);
        Assert.Equal(0, report.RootElement.GetProperty("Findings").GetArrayLength());
    }

    [Fact]
    public async Task Wait_times_out_on_an_unresponsive_agent()
    {
        using var agent = new StubAgent { Otherwise = (0, "") };
        Assert.Equal(
            new CliRun(1, "UNKNOWN   everything: the checks did not finish before the timeout\n", "Timed out after 50ms\n"),
            await agent.Run("doctor", "-wait", "-timeout=50ms"));
    }

    [Theory]
    [InlineData("-only=disk", "Unknown area for -only: disk. Use one or more of cluster, acls, ")]
    [InlineData("-timeout=1s", "-timeout requires -wait")]
    [InlineData("-wait -timeout=-1s", "-timeout must not be negative")]
    public async Task Invalid_flags_are_rejected(string flags, string error)
    {
        using var agent = new StubAgent();
        CliRun run = await agent.Run(["doctor", .. flags.Split(' ')]);
        Assert.Equal((1, ""), (run.Exit, run.Out));
        Assert.StartsWith(error, run.Error, StringComparison.Ordinal);
    }
}
