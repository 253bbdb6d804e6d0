using static Consul.Fast.Daemon.Tests.Cli.DoctorStubs;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Tests what <c>doctor</c> reports during and after a migration from Consul.</summary>
public sealed class DoctorMigrationTests
{
    [Theory]
    [InlineData("1.16.3:abc", 1, "c1", true)]
    [InlineData("1.16.3:abc", 4, "c1", false)]
    [InlineData("1.16.3:abc", 1, "", false)]
    [InlineData("1.10.12:abc", 1, "c1", false)]
    public async Task Newer_Consul_server_beside_a_formed_cluster_must_be_stopped(string build, int status, string cluster, bool isReported)
    {
        using StubAgent agent = CreateAgent(Voter("s1"), """{"ID":"old","Node":"old","Status":"alive","Error":"refused"}""")
            .Respond("GET /v1/agent/members", $$"""
                [{"Name":"s1","Status":1,"Tags":{"role":"consul","build":"1.21.0:","consul_fast":"0.4.0","cluster":"{{cluster}}"} },
                 {"Name":"app","Status":1,"Tags":{"role":"node","build":"1.16.3:abc"} },
                 {"Name":"old","Status":{{status}},"Tags":{"role":"consul","build":"{{build}}"} }]
                """);
        string report = (await agent.Run("doctor", "-only=cluster")).Out;
        const string Finding = "CRITICAL  quorum: Consul servers are running beside the cluster that replaced them: old. ";
        Assert.Equal(isReported, report.StartsWith(Finding, StringComparison.Ordinal));
        Assert.Equal(!isReported, report.Contains("old is in the gossip pool but is not a Raft peer yet", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Ignored_restore_is_reported_with_the_command_that_restores()
    {
        using StubAgent agent = CreateAgent(Voter("s1").Replace("\"Version\"", "\"RestoreIgnored\":true,\"Version\"", StringComparison.Ordinal));
        string report = (await agent.Run("doctor", "-only=backups")).Out;
        Assert.StartsWith("WARNING   backups: restore is set on s1, but", report, StringComparison.Ordinal);
        Assert.Matches(@"\$ consul-fast snapshot restore .*FILE", report);
    }
}
