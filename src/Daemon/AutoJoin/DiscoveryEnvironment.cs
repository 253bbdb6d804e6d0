using Consul.Fast.Daemon.Outbound;

namespace Consul.Fast.Daemon.AutoJoin;

/// <summary>Everything that cloud auto-join takes from the host, and its timeouts.</summary>
/// <param name="Variable">Returns an environment variable, or null if it is unset.</param>
/// <param name="Connect">Opens every connection, as <see cref="Connection.OpenAsync(Route, Deadline)"/> does.</param>
internal sealed record DiscoveryEnvironment(
    Func<string, string?> Variable, Func<Route, Deadline, Task<Connection>> Connect, TimeProvider Time)
{
    public TimeSpan MetadataTimeout { get; init; } = TimeSpan.FromSeconds(2);

    public TimeSpan ApiTimeout { get; init; } = TimeSpan.FromSeconds(10);

    public TimeSpan EntryTimeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>The delay before the first retry of a request.</summary>
    public TimeSpan FirstBackoff { get; init; } = TimeSpan.FromMilliseconds(200);

    public static DiscoveryEnvironment ForProcess(TimeProvider time) => new(Environment.GetEnvironmentVariable, Connection.OpenAsync, time);
}
