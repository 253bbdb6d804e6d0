using System.Net.Sockets;
using Consul.Fast.Testing;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>The <c>Consul.Fast.Testing</c> library. <c>.ci/packages</c> tests its package, with <c>examples/testing</c>.</summary>
public sealed class TestAgentTests
{
    private static TestAgentOptions Options => new() { Program = ProgramFile.FullPath };

    [Fact]
    public async Task Agents_are_independent_and_end_when_disposed()
    {
        TestAgent[] agents = await Task.WhenAll(TestAgent.StartAsync(Options), TestAgent.StartAsync(Options));
        await using (TestAgent first = agents[0], second = agents[1])
        {
            using Api one = Connect(first), other = Connect(second);
            (await one.Put("/v1/kv/k", "v")).Expect(200);
            (await other.Get("/v1/kv/k")).Expect(404);
            (await other.Put("/v1/session/create")).Expect(200);
            await Assert.ThrowsAsync<InvalidOperationException>(first.StopAsync);
        }

        Assert.All(agents, static agent => Assert.False(Directory.Exists($"/proc/{agent.ProcessId}")));
        agents[0].Dispose();
    }

    [Fact]
    public async Task Acls_deny_all_but_the_management_token()
    {
        await using TestAgent agent = await TestAgent.StartAsync(Options with { EnableAcls = true, Config = "datacenter = \"east\"" });
        using Api api = Connect(agent);
        (await api.Put("/v1/kv/k", "v")).Expect(403);
        (await api.Put($"/v1/kv/k?dc=east&token={agent.Token}", "v")).Expect(200);
    }

    [Theory]
    [InlineData(true, "master")]
    [InlineData(true, "initial_management")]
    [InlineData(false, "initial_management")]
    public async Task Config_sets_the_node_name_the_port_and_the_token(bool enablesAcls, string key)
    {
        int port;
        await using (TestAgent other = await TestAgent.StartAsync(Options))
        {
            port = other.Address.Port;
            Exception taken = await Assert.ThrowsAsync<InvalidOperationException>(
                () => TestAgent.StartAsync(Options with { Config = $"node_name = \"{other.NodeName}\" ports {{ http = {port} }}" }));
            Assert.Contains($"port {port}", taken.Message, StringComparison.Ordinal);
        }

        await using TestAgent agent = await TestAgent.StartAsync(Options with
        {
            EnableAcls = enablesAcls,
            Config = $$"""
                node_name = "mine" # node_name = "comment"
                ports { http = {{port}} dns = -1 }
                log_json = true
                acl { enabled = true default_policy = "deny" tokens { {{key}} = "root#1" agent_master = "other" } }
                """,
        });

        Assert.Equal(("mine", port, 0, "root#1"), (agent.NodeName, agent.Address.Port, agent.DnsEndPoint.Port, agent.Token));
        using Api api = Connect(agent);
        (await api.Put("/v1/session/create?token=root%231")).Expect(200);
    }

    [Theory]
    [InlineData("default_policy = \"deny\"")]
    [InlineData("tokens { default = \"unknown\" }")]
    public async Task Config_enables_acls_without_a_management_token(string settings)
    {
        await using TestAgent agent = await TestAgent.StartAsync(Options with { Config = $"acl {{ enabled = true {settings} }}" });

        Assert.Null(agent.Token);
        using Api api = Connect(agent);
        (await api.Put("/v1/acl/bootstrap")).Expect(200);
    }

    [Theory]
    [InlineData("""node_meta { master = "true" node_name = "meta" http = "1" }""")]
    [InlineData("node_meta { note = <<END\nmaster = \"x\" }\nEND\n}")]
    [InlineData("""services = [{ name = "web", meta { master = "true", node_name = "meta" } }]""")]
    public async Task Keys_of_other_blocks_are_no_settings(string config)
    {
        await using TestAgent agent = await TestAgent.StartAsync(Options with { Config = config + "\nports { dns = -1 }" });

        Assert.Equal((null, 0), (agent.Token, agent.DnsEndPoint.Port));
        Assert.StartsWith("test-", agent.NodeName, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Each_agent_with_peering_has_its_own_port_for_peers()
    {
        TestAgentOptions options = Options with { Config = "api_version = \"1.21\"" };
        await using TestAgent first = await TestAgent.StartAsync(options), second = await TestAgent.StartAsync(options);

        Assert.Distinct([8503, first.GrpcTlsEndPoint.Port, second.GrpcTlsEndPoint.Port]);
        foreach (TestAgent agent in new[] { first, second })
        {
            using var client = new TcpClient();
            await client.ConnectAsync(agent.GrpcTlsEndPoint);
        }
    }

    [Fact]
    public async Task Persistent_agent_restarts_with_its_ports_and_data()
    {
        await using TestAgent agent = await TestAgent.StartAsync(Options with { Persistent = true, EnableAcls = true });
        string dataDirectory = File.ReadAllText($"/proc/{agent.ProcessId}/cmdline").Split('\0')
            .Single(static argument => argument.StartsWith("-data-dir=", StringComparison.Ordinal))["-data-dir=".Length..];
        using (Api api = Connect(agent)) (await api.Put($"/v1/kv/k?token={agent.Token}", "v")).Expect(200);

        await agent.StopAsync();
        await agent.StopAsync();
        using var http = new HttpClient();
        await Assert.ThrowsAsync<HttpRequestException>(() => http.GetAsync(agent.Address));
        await agent.RestartAsync();
        await agent.RestartAsync();

        Assert.Equal("v", await http.GetStringAsync(new Uri(agent.Address, $"/v1/kv/k?raw&token={agent.Token}")));
        await agent.DisposeAsync();
        Assert.False(Directory.Exists(dataDirectory));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => agent.RestartAsync());
    }

    [Fact]
    public async Task Failure_to_start_names_the_cause()
    {
        Exception invalid = await Assert.ThrowsAsync<InvalidOperationException>(
            static () => TestAgent.StartAsync(Options with { Config = "no_such_key = 1" }));
        Assert.Contains("no_such_key", invalid.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<FileNotFoundException>(static () => TestAgent.StartAsync(new() { Program = "no-such-file" }));
        await Assert.ThrowsAsync<ArgumentException>(static () => TestAgent.StartAsync(Options with { Config = "ports { http = -1 }" }));
    }

    [Fact]
    public async Task Agent_stops_when_its_standard_input_is_closed()
    {
        using Agent agent = Agent.Launch(new AgentOptions
        {
            Config = """{"stop_on_stdin_close":true}""",
            Wrapper = ["sh", "-c", "exec \"$@\" < /dev/null", "sh"],
        });
        await Until.True(() => agent.Output.Contains("Exit code"), "the agent's exit");
        Assert.Contains("standard input", agent.Output.Text, StringComparison.Ordinal);
    }

    private static Api Connect(TestAgent agent) => new(agent.Address.OriginalString);
}
