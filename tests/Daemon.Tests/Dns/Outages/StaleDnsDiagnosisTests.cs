using Consul.Fast.Daemon.Tests.Cli;

namespace Consul.Fast.Daemon.Tests.Dns.Outages;

public sealed class StaleDnsDiagnosisTests
{
    [Theory]
    [InlineData(200, "\"10.0.0.1:8300\"", 0, "NOTE      dns: DNS on s1 served")]
    [InlineData(500, RpcErrors.NoServers, 2, "WARNING   dns: DNS on s1 serves")]
    public async Task Doctor_warns_only_during_the_outage(int status, string leader, int exit, string expected)
    {
        string self = DoctorStubs.Self(stats: """ "dns":{"stale_if_error_last":"4s","stale_if_error_responses":"12"} """);
        using StubAgent agent = DoctorStubs.CreateAgent(DoctorStubs.Voter("s1"))
            .Respond("GET /v1/agent/self", self.Replace("\"Server\":true", "\"Server\":false", StringComparison.Ordinal))
            .Respond("GET /v1/status/leader", leader, status: status);
        CliRun run = await agent.Run("doctor", "-only=dns");
        Assert.StartsWith(expected, run.Out, StringComparison.Ordinal);
        Assert.Contains("stale responses: 12, the latest 4s ago", run.Out, StringComparison.Ordinal);
        Assert.Equal(exit, run.Exit);
    }
}
