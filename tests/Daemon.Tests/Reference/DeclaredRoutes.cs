using Consul.Fast.Daemon.Http.Routing;

namespace Consul.Fast.Daemon.Tests.Reference;

/// <summary>The route table of a complete agent, for tests that read only the declarations.</summary>
public sealed class DeclaredRoutes : IAsyncLifetime
{
    internal RouteTable Table { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        await using ExampleAgent agent = await ExampleAgent.StartAsync();
        Table = agent.Routes;
    }

    public ValueTask DisposeAsync() => default;
}
