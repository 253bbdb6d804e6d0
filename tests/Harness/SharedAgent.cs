namespace Consul.Fast.Tests.Harness;

/// <summary>One agent shared by all tests of a class that need no special configuration. Each test must use its own names.</summary>
public sealed class SharedAgent : IAsyncLifetime
{
    internal Agent Agent { get; private set; } = null!;

    /// <summary>Waits until the leader has registered the agent's node, which sessions need.</summary>
    public async Task InitializeAsync()
    {
        Agent = await Agent.StartAsync();
        await Until.True(
            async () => (await Agent.Api.Get($"/v1/health/node/{Agent.Name}")).Text.Contains("serfHealth", StringComparison.Ordinal),
            "the node is registered");
    }

    public Task DisposeAsync()
    {
        Agent.Dispose();
        return Task.CompletedTask;
    }
}
