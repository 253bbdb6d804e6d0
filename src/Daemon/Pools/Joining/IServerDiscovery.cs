using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <summary>Resolves the cloud auto-join entries in a list of addresses.</summary>
internal interface IServerDiscovery
{
    /// <summary>Replaces each cloud auto-join entry with the addresses that it finds. An entry that fails is logged and omitted.</summary>
    /// <param name="cluster">The list's name in logs, such as <c>LAN</c>.</param>
    /// <param name="entries">Entries from the local configuration only, because an entry can run a command.</param>
    /// <exception cref="OperationCanceledException">The agent is shutting down.</exception>
    Task<IReadOnlyList<string>> ExpandAsync(string cluster, IReadOnlyList<string> entries, ILogger logger, CancellationToken cancellation);
}
