using static Consul.Fast.Daemon.Tests.Cli.DoctorStubs;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Tests what <c>doctor</c> reports during and after a migration from Consul.</summary>
public sealed class DoctorMigrationTests
{
    private const string Waiting = "server s2 is waiting for the import of Consul's data: Consul is still running on s3";

    [Theory]
    [InlineData("1.16.3:abc", 1, "c1", true)]
    [InlineData("1.16.3:abc", 4, "c1", false)]
    [InlineData("1.16.3:abc", 1, "", false)]
    [InlineData("1.10.12:abc", 1, "c1", false)]
    [InlineData("1.10.12:abc", 1, "c1", true, "m,2,9,0")]
    public async Task Old_server_beside_a_formed_cluster_must_be_stopped(
        string build, int status, string cluster, bool isReported, string import = "")
    {
        using StubAgent agent = CreateAgent(Voter("s1"), """{"ID":"old","Node":"old","Status":"alive","Error":"refused"}""")
            .Respond("GET /v1/agent/members", $$"""
                [{"Name":"s1","Status":1,"Tags":{"role":"consul","build":"1.21.0:","consul_fast":"0.4.0",
                  "cluster":"{{cluster}}","cf_import":"{{import}}"} },
                 {"Name":"app","Status":1,"Tags":{"role":"node","build":"1.16.3:abc"} },
                 {"Name":"old","Status":{{status}},"Tags":{"role":"consul","build":"{{build}}"} }]
                """);
        string report = (await agent.Run("doctor", "-only=cluster")).Out;
        const string Finding = "CRITICAL  quorum: Consul servers are running beside the cluster that replaced them: old. ";
        Assert.Equal(isReported, report.StartsWith(Finding, StringComparison.Ordinal));
        Assert.Equal(!isReported, report.Contains("old is in the gossip pool but is not a Raft peer yet", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("cluster", "1.10.12", "consul", "0.4.0", 1, "membership")]
    [InlineData("cluster,versions", "1.10.12", "consul", "0.4.0", 1, "versions")]
    [InlineData("cluster", "1.21.4", "consul", "0.4.0", 1, null)]
    [InlineData("cluster", "1.10.12", "node", "0.4.0", 1, null)]
    [InlineData("cluster", "1.10.12", "consul", "", 1, null)]
    [InlineData("cluster", "1.10.12", "consul", "0.4.0", 3, null)]
    public async Task Live_server_with_another_api_version_is_named(
        string only, string build, string role, string product, int status, string? area)
    {
        using StubAgent agent = CreateAgent(Voter("s1"), Voter("s2"), Voter("s3")).Respond("GET /v1/agent/members", $$"""
            [{"Name":"s2","Status":1,"Tags":{"role":"consul","build":"1.21.4:","consul_fast":"0.4.0"} },
             {"Name":"s1","Status":1,"Tags":{"role":"consul","build":"1.21.4:","consul_fast":"0.4.0"} },
             {"Name":"s3","Status":{{status}},"Tags":{"role":"{{role}}","build":"{{build}}:","consul_fast":"{{product}}"} }]
            """);
        CliRun run = await agent.Run("doctor", $"-only={only}");
        Assert.StartsWith(
            area is null ? "OK " : $"ADVISORY  {area}: api_version is \"1.10\" on s3, but \"1.21\" on s1, s2. ", run.Out,
            StringComparison.Ordinal);
        Assert.Equal(0, run.Exit);
    }

    [Fact]
    public async Task Api_versions_of_another_datacenter_come_from_the_wan_pool()
    {
        using StubAgent agent = new StubAgent()
            .Respond("GET /v1/status/leader?dc=dc2", "\"10.0.0.1:8300\"")
            .Respond("GET /v1/agent/members?dc=dc2&wan=1", """
                [{"Name":"a.dc1","Status":1,"Tags":{"role":"consul","dc":"dc1","build":"1.10.12:","consul_fast":"0.4.0"}},
                 {"Name":"b.dc2","Status":1,"Tags":{"role":"consul","dc":"dc2","build":"1.10.12:","consul_fast":"0.4.0"}},
                 {"Name":"c.dc2","Status":1,"Tags":{"role":"consul","dc":"dc2","build":"1.21.4:","consul_fast":"0.4.0"}}]
                """);
        CliRun run = await agent.Run("doctor", "-only=versions", "-datacenter=dc2");
        Assert.Contains("api_version is \"1.10\" on b, but \"1.21\" on c. ", run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Waiting_server_is_explained_without_a_token()
    {
        using StubAgent agent = new StubAgent { Otherwise = (403, "ACL not found") }
            .Respond("GET /v1/status/leader", $"rpc error making call: No cluster leader: {Waiting}", status: 500);
        CliRun run = await agent.Run("doctor");
        Assert.StartsWith($"CRITICAL  quorum: {Waiting}\nUNKNOWN", run.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Waiting, false)]
    [InlineData("server s2 is no longer a member", true)]
    public async Task No_remedy_moves_Consuls_log(string reason, bool hasRemedy)
    {
        string fenced = Voter("s2").Replace("\"Version\"", $"\"FenceReason\":\"{reason}\",\"Version\"", StringComparison.Ordinal);
        using StubAgent agent = CreateAgent(Voter("s1"), fenced)
            .Respond("GET /v1/agent/members", """[{"Name":"s2","Status":1,"Tags":{"role":"consul","id":"s2","cf_import":"m,2,9,0"}}]""");
        string report = (await agent.Run("doctor", "-only=quorum")).Out;
        Assert.StartsWith($"CRITICAL  quorum: {reason}\n", report, StringComparison.Ordinal);
        Assert.Equal(hasRemedy, report.Contains("$ mv DATA_DIR/raft-fast ", StringComparison.Ordinal));
        Assert.DoesNotContain("DATA_DIR/raft ", report, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Ignored_restore_is_reported_with_the_command_that_restores()
    {
        using StubAgent agent =
            CreateAgent(Voter("s1").Replace("\"Version\"", "\"RestoreIgnored\":true,\"Version\"", StringComparison.Ordinal));
        string report = (await agent.Run("doctor", "-only=backups")).Out;
        Assert.StartsWith("WARNING   backups: restore is set on s1, but", report, StringComparison.Ordinal);
        Assert.Matches(@"\$ consul-fast snapshot restore .*FILE", report);
    }
}
