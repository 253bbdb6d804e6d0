namespace Consul.Fast.Tests.Harness;

/// <summary>One agent shared by all tests of a class that need no special configuration. Each test must use its own names.</summary>
public sealed class SharedAgent : IAsyncLifetime
{
    internal Agent Agent { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Agent = await Agent.StartRegisteredAsync();

    public ValueTask DisposeAsync()
    {
        Agent.Dispose();
        return default;
    }
}
