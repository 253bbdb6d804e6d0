using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>The virtual IP that the servers assigned to a service, and those that were added through the API.</summary>
public sealed record ServiceAddresses(string Automatic, IReadOnlyList<string>? Manual);

/// <summary>Virtual IP queries.</summary>
public sealed partial class ClusterState
{
    /// <summary>Whether mesh services get virtual IPs.</summary>
    public bool HasVirtualIps => Tables.Generic.Get(VirtualIpPool.Free).Count > 0;

    /// <summary>Returns the virtual IPs of a service, or null if it has none.</summary>
    /// <param name="peer">The cluster peer that the service is imported from; empty for a local service.</param>
    public QueryResult<ServiceAddresses?> GetVirtualIps(string service, WatchSet? watches, string peer = "") => new(
        IndexOf(IndexNames.VirtualIps),
        Row(VirtualIpPool.Assigned, VirtualIpPool.GetKey(service, peer), watches) is { } row
            ? new ServiceAddresses(VirtualIpPool.GetAddress(row), row.ManualIps is { Count: > 0 } manual ? manual : null) : null);
}
