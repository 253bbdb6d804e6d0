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

    [Fact]
    public async Task Failure_to_start_names_the_cause()
    {
        Exception invalid = await Assert.ThrowsAsync<InvalidOperationException>(
            static () => TestAgent.StartAsync(Options with { Config = "no_such_key = 1" }));
        Assert.Contains("no_such_key", invalid.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<FileNotFoundException>(static () => TestAgent.StartAsync(new() { Program = "no-such-file" }));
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
