using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests agents that bind <c>0.0.0.0</c> in a pool with IPv6 members. Their network namespace requires root.</summary>
[Trait("Platform", "uses sockets")]
public sealed class AddressFamilyTests : IDisposable
{
    private readonly Agent _server = Agent.Launch(new AgentOptions
    {
        Wrapper = ["unshare", "--net", "sh", "-c", "ip link set lo up && exec \"$@\"", "sh"],
        Flags = ["-bind=0.0.0.0", "-client=0.0.0.0", "-advertise=::1", AgentOptions.RelaxedGossipFlag],
    });

    private string Namespace => $"--net=/proc/{_server.ProcessId}/ns/net";

    public void Dispose() => _server.Dispose();

    [Fact]
    public async Task Agent_that_advertises_IPv6_listens_on_both_families()
    {
        using Agent client = await StartClientAsync("-advertise=::1");
        await Until.True(async () => (await RunAsync(client.HttpAddress, "kv", "put", "a", "1")).Exit == 0, "the client writes");

        Assert.Equal("1\n", (await RunAsync($"[::1]:{_server.HttpPort}", "kv", "get", "a")).Out);
        Assert.Equal("1\n", (await RunAsync(_server.HttpAddress, "kv", "get", "a")).Out);
    }

    /// <summary>The client's UDP socket cannot reach the server's address, while its TCP connections can.</summary>
    [Fact]
    public async Task Agent_that_advertises_IPv4_opens_no_IPv6_port_and_reports_the_lost_datagrams()
    {
        const string Probes = """-hcl=gossip_lan { probe_interval = "500ms" probe_timeout = "100ms" suspicion_mult = 100 }""";
        using Agent client = await StartClientAsync("-advertise=127.0.0.1", "-log-level=warn", Probes);
        await Until.True(() => client.Output.Contains("Was able to connect to n1 over TCP but UDP probes failed"), "the warning");
        await Until.True(
            async () => await RunAsync(client.HttpAddress, "doctor", "-only=membership") is { Exit: 2 } doctor
                && doctor.Out.Contains("c1 reaches n1 over TCP but not over UDP", StringComparison.Ordinal),
            "the finding");

        CommandResult overIPv6 = await RunAsync($"[::1]:{client.HttpPort}", "members");
        Assert.Contains("connection refused", overIPv6.Error, StringComparison.OrdinalIgnoreCase);
    }

    private async Task<Agent> StartClientAsync(params string[] flags)
    {
        await Cluster.Running(_server);
        return Agent.Launch(new AgentOptions
        {
            NodeName = "c1",
            Server = false,
            Wrapper = ["nsenter", Namespace],
            Flags = ["-node=c1", "-data-dir=data", "-client=0.0.0.0", $"-retry-join=[::1]:{_server.LanPort}", .. flags],
        });
    }

    private Task<CommandResult> RunAsync(string address, params string[] words) =>
        CommandResult.Create([Namespace, ProgramFile.FullPath, .. words], new() { ["CONSUL_HTTP_ADDR"] = address }, program: "nsenter");
}
