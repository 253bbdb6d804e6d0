namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Checks that commands that handle signals still exit when the agent hangs.</summary>
public sealed class InterruptTests
{
    private const string Reason = "interrupted, and the agent is not responding";

    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(1);

    /// <summary>The cases run concurrently because each one waits for several seconds.</summary>
    [Fact]
    [Trait("Suite", "Long")]
    public Task Interrupted_command_exits_when_the_agent_hangs() => Task.WhenAll(
        GivesUpAsync("Error: failed to check the token's permissions: Post", "bench"),
        GivesUpAsync("Failed to create session: Put", "exec", "true"),
        GivesUpAsync("Lock acquisition failed: failed to create session: Put", "lock", "p", "true"),
        GivesUpAsync("==> Error preparing configuration: Failed looking up sidecar", "connect", "proxy", "-sidecar-for=web"));

    private static async Task GivesUpAsync(string beginning, params string[] args)
    {
        using StubAgent agent = new StubAgent { Otherwise = (0, "") }
            .Respond("GET /v1/agent/self", """{"Config":{"NodeName":"n","Datacenter":"dc1"}}""");
        using var interrupt = new CancellationTokenSource();
        agent.Hanging += interrupt.Cancel;

        CliRun run = await CliRun.Create(args, new() { ["CONSUL_HTTP_ADDR"] = agent.Address }, cancellation: interrupt.Token).WaitAsync(s_limit);

        Assert.Equal(1, run.Exit);
        Assert.StartsWith(beginning, run.Error, StringComparison.Ordinal);
        Assert.EndsWith(Reason + "\n", run.Error, StringComparison.Ordinal);
    }
}
