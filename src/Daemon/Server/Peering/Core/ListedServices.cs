using Consul.Fast.Daemon.Server.Peering.Wire;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Peering.Core;

/// <summary>The services that a list of exported names retains: the names and their sidecar services.</summary>
internal sealed class ListedServices(IReadOnlyList<string> names)
{
    private readonly HashSet<string> _names = [.. names.Select(static name => name.ToLowerInvariant())];

    /// <summary>Returns whether a resource is a service that the list removes.</summary>
    public bool Removes(PeerResourceKey key) => key.Type == PeerResourceType.Service && !_names.Contains(key.Service)
        && !(ExportedSidecars.FindDestination(key.Service) is { } destination && _names.Contains(destination));
}
