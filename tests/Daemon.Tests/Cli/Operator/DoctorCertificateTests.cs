using System.Text.Json;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Daemon.Pools;
using static Consul.Fast.Daemon.Tests.Cli.DoctorStubs;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Tests the findings of <c>doctor</c> about the certificates that agents advertise in gossip.</summary>
public sealed class DoctorCertificateTests
{
    private const string Members = "GET /v1/agent/members";

    private static readonly DateTimeOffset s_start = DateTimeOffset.UtcNow;

    [Theory]
    [InlineData("node", 100, 91, 0, "OK        certificates")]
    [InlineData("node", 100, 89, 0, "WARNING   certificates: the CA of a expires at * $ consul-fast init rotate-ca")]
    [InlineData("node", 27, 900, 0, "WARNING   certificates: the certificate of a expires at * $ consul-fast tls cert renew CERTIFICATE")]
    [InlineData("node", 1, 900, 1, "OK        certificates")]
    [InlineData("node", 40, 900, -1, "WARNING   certificates: the certificate of a should have renewed itself by * $ consul-fast monitor")]
    [InlineData("consul", 40, 900, -1, "WARNING   certificates: the certificate of a should have renewed * $ consul-fast init renew a")]
    [InlineData("consul", -1, 900, -9, "CRITICAL  certificates: the certificate of a expired at * $ consul-fast init renew a")]
    [InlineData("consul", -1, -1, -9, "CRITICAL  certificates: the CA of a expired at * $ consul-fast init rotate-ca")]
    public async Task Each_state_gets_one_finding(string role, int days, int caDays, int dueDays, string expected)
    {
        using StubAgent agent = CreateAgent(Voter("s1")).Respond(Members, $"[{Member("a", role, days, caDays, dueDays)}]");
        string report = (await agent.Run("doctor", "-only=certificates")).Out.TrimEnd();
        string[] parts = expected.Split(" * ");
        Assert.Equal(parts.Length, report.Split('\n').Length);
        Assert.StartsWith(parts[0], report, StringComparison.Ordinal);
        Assert.EndsWith(parts[^1], report, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Shared_CA_is_one_finding_for_the_live_agents_of_both_pools()
    {
        string[] lan = [.. Enumerable.Range(0, 50).Select(static i => Member($"c{i}", "node", caDays: 3)), Member("s1", "consul", caDays: 3)];
        using StubAgent agent = CreateAgent(Voter("s1"))
            .Respond(Members, $"[{string.Join(',', lan)},{Member("dead", "node", days: -1, status: 4)}]")
            .Respond($"{Members}?wan=1", $"[{Member("s1.dc1", "consul", caDays: 3)},{Member("far.dc2", "consul", caDays: 3)}]");
        Assert.StartsWith("the CA of s1, far.dc2, c0 and 49 more expires at", Assert.Single(await ListMessagesAsync(agent)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(30, "consul-fast init renew far")]
    [InlineData(0, "OK        certificates")]
    public async Task Self_renewing_server_with_another_CA_is_reported(int dueDays, string expected)
    {
        string[] servers =
        [
            Member("far.dc2", "consul", dueDays: dueDays, ca: "old"), Member("new.dc2", "consul", caDays: 1000, dueDays: dueDays, ca: "new"),
            Member("alone.dc3", "consul", dueDays: dueDays, ca: "other"),
        ];
        using StubAgent agent = CreateAgent(Voter("s1")).Respond($"{Members}?wan=1", $"[{string.Join(',', servers)}]");
        Assert.EndsWith(expected + "\n", (await agent.Run("doctor", "-only=certificates")).Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Certificate_in_several_sources_is_reported_once(bool isAdvertised)
    {
        using StubAgent agent = CreateAgent(Voter("s1").Replace("9000000000", $"{FromNow(5)}", StringComparison.Ordinal))
            .Respond("GET /v1/agent/metrics", """{"Gauges":[{"Name":"consul.agent.tls.cert.expiry","Value":432000}]}""");
        if (isAdvertised) agent.Respond(Members, $"[{Member("s1", "consul", days: 5)}]");
        Assert.StartsWith("the certificate of s1 expires at", Assert.Single(await ListMessagesAsync(agent)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("node", 70, "timedatectl set-ntp true")]
    [InlineData("consul", 70, "consul-fast init renew a")]
    [InlineData("node", 0, "consul-fast tls cert renew CERTIFICATE")]
    public async Task Certificate_from_the_future_is_critical(string role, int dueDays, string remedy)
    {
        using StubAgent agent = CreateAgent(Voter("s1")).Respond(Members, $"[{Member("a", role, days: 140, dueDays: dueDays, startDays: 50)}]");
        Assert.Matches(
            $"^CRITICAL  certificates: the certificate of a is not valid before .*\n.* {remedy}\n$", (await agent.Run("doctor", "-only=certificates")).Out);
    }

    [Theory]
    [InlineData(29, "OK        certificates")]
    [InlineData(27, "WARNING   certificates: inline-certificate shop expires at")]
    public async Task Inline_certificate_is_reported_before_it_expires(int days, string expected)
    {
        string pem = SigningCa.Create("shop", Validity.ForDays(s_start, days), [], "").Certificate;
        using StubAgent agent = CreateAgent(Voter("s1"))
            .Respond("GET /v1/config/inline-certificate?stale=", JsonSerializer.Serialize(new[] { new { Name = "shop", Certificate = pem } }));
        Assert.StartsWith(expected, (await agent.Run("doctor", "-only=certificates")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Clock_of_the_agent_is_compared_with_the_local_one()
    {
        using StubAgent agent = CreateAgent(Voter("s1"));
        Assert.Equal("OK        clocks\n", (await agent.Run("doctor", "-only=clocks")).Out);
        agent.Headers["Date"] = $"{DateTimeOffset.UtcNow.AddHours(-48.5):R}";
        Assert.Matches("^CRITICAL  clocks: the agent's clock is 48h3.* behind this host's", (await agent.Run("doctor", "-only=clocks")).Out);
    }

    [Fact]
    public async Task Hidden_members_are_not_reported_as_healthy()
    {
        using StubAgent agent = CreateAgent(Voter("s1")).Respond(Members, "[]");
        Assert.Equal(
            new CliRun(1, "UNKNOWN   certificates: ACLs hide the agents from this token (requires node:read)\n", ""),
            await agent.Run("doctor", "-only=certificates"));
    }

    private static async Task<string[]> ListMessagesAsync(StubAgent agent) =>
    [
        .. JsonElement.Parse((await agent.Run("doctor", "-only=certificates", "-format=json")).Out).GetProperty("Findings").EnumerateArray()
            .Select(static finding => finding.GetProperty("Message").GetString()!),
    ];

    /// <summary>Returns 0 for 0 days, and otherwise a time that is the same for all members.</summary>
    private static long FromNow(int days) => days == 0 ? 0 : s_start.AddDays(days).ToUnixTimeSeconds();

    /// <param name="name">With a datacenter suffix for a member of the WAN pool.</param>
    private static string Member(
        string name, string role, int days = 60, int caDays = 900, int dueDays = 0, string ca = "ca", int status = 1, int startDays = 0)
    {
        string[] parts = [.. name.Split('.'), "dc1"];
        var tag = new CertificateTag(FromNow(days), FromNow(caDays), ca, FromNow(dueDays), FromNow(startDays));
        return $$"""{"Name":"{{name}}","Status":{{status}},"Tags":{"role":"{{role}}","id":"{{parts[0]}}","dc":"{{parts[1]}}","cert":"{{tag}}"} }""";
    }
}
