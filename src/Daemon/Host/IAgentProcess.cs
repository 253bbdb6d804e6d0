using Consul.Fast.Daemon.Config;

namespace Consul.Fast.Daemon.Host;

/// <summary>A running agent, as controlled by the <c>agent</c> command and the HTTP API. Thread safe.</summary>
internal interface IAgentProcess : IAsyncDisposable
{
    /// <summary>
    /// Completes with the exit code when the agent stops on its own: after a leave through the API, or when a listener fails.
    /// </summary>
    Task<int> Ended { get; }

    /// <summary>Completes when the started agent has registered itself in the catalog.</summary>
    Task Registered { get; }

    /// <summary>Starts all components, in Consul's order.</summary>
    /// <exception cref="IOException">The data directory or a listener cannot be opened; the message is shown to the user.</exception>
    /// <exception cref="ConfigException">A configured definition cannot be registered.</exception>
    Task StartAsync(CancellationToken cancellation);

    /// <summary>Reads the configuration again, and applies its reloadable settings.</summary>
    /// <returns>Null on success. Otherwise the error, and the old configuration stays in effect.</returns>
    Task<string?> ReloadAsync();

    /// <summary>Leaves the cluster gracefully. The agent keeps running until it is disposed.</summary>
    Task LeaveAsync();

    /// <summary>Moves a server's leadership and callers to the other servers, before a stop without a leave. Bounded in time.</summary>
    Task DrainAsync();

    /// <summary>Prepares a stop for a restart; see <see cref="Pools.DeferredLeave"/>. Checks keep their thresholds.</summary>
    void PrepareRestart();
}
