using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests <c>lock</c> and <c>exec</c>, which run child commands.</summary>
[Trait("Platform", "uses child processes")]
public sealed class RunningCommandTests : IAsyncLifetime
{
    private Agent _agent = null!;

    public async ValueTask InitializeAsync() =>
        _agent = await Agent.StartRegisteredAsync(new AgentOptions { Config = """{"disable_remote_exec":false}""" });

    public ValueTask DisposeAsync()
    {
        _agent.Dispose();
        return default;
    }

    [Fact]
    public async Task Lock_excludes_others_and_terminates_its_child_when_lost()
    {
        Task<CommandResult> holder = _agent.Run("lock", "-verbose", "job", "exec sleep 300");
        string? session = null;
        await Until.True(async () => (session = await GetHolder("job/.lock")) is not null, "the lock is held");
        CommandResult late = await _agent.Run("lock", "-timeout=50ms", "job", "true");
        Assert.Equal(new CommandResult(1, "", "Shutdown triggered or timeout during lock acquisition\n"), late);
        (await _agent.Api.Put($"/v1/session/destroy/{session}")).Expect(200);
        CommandResult lost = await holder;
        Assert.Equal(1, lost.Exit);
        string signal = ProgramFile.IsPortable ? "killed" : "terminated";
        Assert.StartsWith($"Error running handler: signal: {signal}\nLock lost: the session ", lost.Error);
        Assert.Contains("\nLock lost, killing child\nTerminating child pid ", lost.Out);
        Assert.EndsWith("\nChild terminated\nCleanup succeeded\n", lost.Out);
        Assert.Equal("[]", (await _agent.Api.Get("/v1/kv/?keys")).Text);
    }

    [Fact]
    public async Task Command_is_executed_by_the_agent()
    {
        CommandResult run = await _agent.Run("exec", "-wait=4s", "echo $PPID; exit 3");
        Assert.Equal(
            new CommandResult(2, $"""
                    n1: {_agent.ProcessId}
                    n1:
                ==> n1: finished with exit code 3
                1 / 1 node(s) completed / acknowledged

                """, ""),
            run);
        Assert.Equal("[]", (await _agent.Api.Get("/v1/kv/?keys")).Text);
        Assert.Equal(0, (await _agent.Api.Get("/v1/session/list")).Json.GetArrayLength());
    }

    private async Task<string?> GetHolder(string key) =>
        (await _agent.Api.Get($"/v1/kv/{key}")) is { Status: 200 } response
        && response.Json[0].TryGetProperty("Session", out JsonElement session) ? session.GetString() : null;
}
