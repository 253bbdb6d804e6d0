using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Gateways;

/// <summary>
/// Joins a gateway's links, which expand its wildcards, with its config entry. The settings come from the entry, because the links lack
/// the newer fields, and lose the others when a wildcard matches a service again.
/// </summary>
internal static class GatewayLinks
{
    /// <returns>The item that names the service, or else the wildcard. Null if the link and the entry are of different versions.</returns>
    public static T? FindSettings<T>(IReadOnlyList<T> items, Func<T, string> getName, GatewayService link)
        where T : class =>
        items.FirstOrDefault(item => getName(item).Equals(link.Service, StringComparison.OrdinalIgnoreCase))
        ?? items.FirstOrDefault(item => getName(item) == ConfigEntryKinds.Wildcard);
}
