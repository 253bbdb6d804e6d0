namespace Consul.Fast.Daemon.Tests.Cli;

public sealed class DoctorCommandTests
{
    private const string Report = """
        "Report":{"Version":"0.1.0","Clock":1,"DiskBytes":100000000000,"DiskFreeBytes":50000000000,"CertificateEnd":0,"Leader":"10.0.0.1:8300"}
        """;

    [Fact]
    public async Task Each_server_problem_is_reported_with_its_fix()
    {
        const string Sick = """
            "Report":{"Version":"0.2.0","Clock":1,"DiskBytes":100000000000,"DiskFreeBytes":50000,"CertificateEnd":1700000000,"Leader":"10.0.0.1:8300"}
            """;
        string[] servers =
        [
            """{"ID":"a","Node":"s1","Status":"alive","InRaft":true,"Voter":true,"Answers":true,""" + Report,
            """{"ID":"b","Node":"s2","Status":"alive","InRaft":true,"Voter":true,"Answers":true,"ClockAhead":-90000000000,""" + Sick,
            """{"ID":"c","Node":"s3","Status":"failed","InRaft":true,"Voter":true,"Answers":false,"Error":"refused" """,
        ];
        using StubAgent agent = Healthy($"[{string.Join("},", servers)}}}]");
        CliRun run = await agent.Run("doctor");
        Assert.Equal((2, ""), (run.Exit, run.Error));
        Assert.Equal(
            """
            CRITICAL  quorum: s3 is unreachable (refused); one more failure stops writes. Start it, or remove it if it is permanently lost
                      $ consul-fast operator raft remove-peer -id=c
            CRITICAL  disks: s2 has 0.0 GB free for its data directory; its writes will fail when the disk is full
                      $ df -h
            CRITICAL  certificates: the certificate of s2 expired at 2023-11-14 22:13 UTC
                      $ consul-fast tls cert renew CERTIFICATE
            WARNING   clocks: the clock of s2 is 1m30s behind the queried server
                      $ timedatectl set-ntp true
            WARNING   versions: the servers run different versions: s1 0.1.0, s2 0.2.0. Finish the upgrade
            OK        gossip keys, services, settings

            """,
            run.Out);
    }

    [Theory]
    [InlineData("true", "WARNING   quorum: s2 is a non-voter")]
    [InlineData("false", "CRITICAL  quorum: the cluster is not bootstrapped yet")]
    public async Task Non_voters_are_reported(string isFormed, string finding)
    {
        using StubAgent agent = Healthy($$"""
            [{"ID":"a","Node":"s1","Status":"alive","InRaft":{{isFormed}},"Voter":{{isFormed}},"Answers":true,{{Report}} },
            {"ID":"b","Node":"s2","Status":"alive","InRaft":{{isFormed}},"Voter":false,"Answers":true,{{Report}} }]
            """);
        CliRun run = await agent.Run("doctor");
        Assert.Equal(2, run.Exit);
        Assert.StartsWith(finding, run.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("recover", run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Gossip_key_problems_and_dead_services_are_reported()
    {
        using StubAgent agent = Healthy("[]")
            .Answer("GET /v1/agent/self", """{"Config":{"NodeName":"s1"},"Stats":{"serf_lan":{"encrypted":"true"}}}""")
            .Answer("GET /v1/operator/keyring", """[{"WAN":false,"Datacenter":"dc1","NumNodes":3,"Keys":{"x=":3,"secret=":2},"PrimaryKeys":{"x=":2,"secret=":1}}]""")
            .Answer("GET /v1/internal/ui/nodes?stale=", """
                [{"Node":"n1","Address":"10.0.0.1","Services":[{"ID":"web"},{"ID":"db"}],"Checks":[{"CheckID":"serfHealth","Status":"critical"}]},
                {"Node":"n2","Address":"10.0.0.2","Services":[{"ID":"api"}],"Checks":[{"CheckID":"serfHealth","Status":"passing"},
                {"CheckID":"c","Name":"port","Status":"critical","ServiceID":"api","Type":"tcp","Output":"dial tcp: refused\nmore"}]},
                {"Node":"n3","Address":"10.0.0.3","Services":[{"ID":"old"}],"Checks":[]},
                {"Node":"n4","Address":"10.0.0.3","Meta":{"external-node":"true"},"Services":[{"ID":"cloud"}],"Checks":[]}]
                """);
        CliRun run = await agent.Run("doctor");
        Assert.Equal(2, run.Exit);
        Assert.Contains("CRITICAL  gossip keys: a key is installed on only 2 of 3 members of the dc1 LAN pool", run.Out, StringComparison.Ordinal);
        Assert.Contains("use 2 different primary keys", run.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", run.Out, StringComparison.Ordinal);
        Assert.Contains("the agent on n1 has failed, but 2 services are still registered", run.Out, StringComparison.Ordinal);
        Assert.Contains("api on n2 is critical; failing check \"port\": dial tcp: refused\n", run.Out, StringComparison.Ordinal);
        Assert.Contains("n3 has no agent and no checks", run.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("n4", run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Consul_servers_are_checked_through_autopilot_state()
    {
        using StubAgent agent = Healthy("").Answer("GET /v1/operator/servers", "", status: 404)
            .Answer("GET /v1/operator/autopilot/state", """
                {"Servers":{"a":{"Name":"s1","Healthy":true,"NodeStatus":"alive","Version":"1.10.12"},
                "b":{"Name":"s2","Healthy":false,"NodeStatus":"failed","Version":"1.10.12"}}}
                """);
        CliRun run = await agent.Run("doctor");
        Assert.Equal(2, run.Exit);
        Assert.Contains("CRITICAL  quorum: s2 is unhealthy (gossip status: failed)\n", run.Out, StringComparison.Ordinal);
        Assert.Contains("UNSEEN    certificates, clocks, disks: not reported by servers running Consul", run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Checks_denied_by_acls_are_reported_and_affect_the_exit_code()
    {
        using StubAgent agent = new StubAgent { Otherwise = (403, "Permission denied") }.Answer("GET /v1/status/leader", "\"10.0.0.1:8300\"");
        CliRun run = await agent.Run("doctor");
        Assert.Equal(1, run.Exit);
        Assert.Contains(
            "UNSEEN    certificates, clocks, disks, quorum, versions: Unexpected response code: 403 (Permission denied) (requires operator:read)\n", run.Out, StringComparison.Ordinal);
        Assert.Contains("UNSEEN    services: ", run.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("OK", run.Out, StringComparison.Ordinal);
    }

    private static StubAgent Healthy(string servers) => new StubAgent()
        .Answer("GET /v1/status/leader", "\"10.0.0.1:8300\"")
        .Answer("GET /v1/operator/servers", servers)
        .Answer("GET /v1/agent/self", """{"Config":{"NodeName":"s1"},"Stats":{"serf_lan":{"encrypted":"false"}}}""")
        .Answer("GET /v1/agent/metrics", """{"Gauges":[]}""")
        .Answer("GET /v1/internal/ui/nodes?stale=", "[]");
}
