using System.Text;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>What differs between two states, for a reader that follows many services.</summary>
/// <param name="Services">The lowercased names of the services whose instances, nodes or checks may differ.</param>
/// <param name="HasRegistrations">Whether an instance may have been registered, changed or deregistered.</param>
/// <param name="HasConfigEntries">Whether a config entry may have changed.</param>
public sealed record CatalogDelta(IReadOnlyList<string> Services, bool HasRegistrations, bool HasConfigEntries);

/// <summary>Comparison of the catalog with an earlier state.</summary>
public sealed partial class ClusterState
{
    private static readonly byte[] s_serviceIndexPrefix = Encoding.UTF8.GetBytes(IndexNames.ServicePrefix);

    /// <summary>Watches every change that <see cref="FindChangesSince"/> reports.</summary>
    public static void WatchCatalogDelta(WatchSet watches)
    {
        ArgumentNullException.ThrowIfNull(watches);
        watches.AddPrefix(WatchTable.Index, s_serviceIndexPrefix);
        watches.AddKey(WatchTable.Index, Encoding.UTF8.GetBytes(IndexNames.ConfigEntries));
    }

    /// <summary>Compares this state with an earlier one. The cost depends on the changes, not on the size of the catalog.</summary>
    public CatalogDelta FindChangesSince(ClusterState earlier)
    {
        ArgumentNullException.ThrowIfNull(earlier);
        var services = new List<string>();
        foreach (ByteMapChange<IndexRow> change in ByteMapDiff.Compare(earlier.Tables.Index, Tables.Index))
        {
            if (change.Key.AsSpan().StartsWith(s_serviceIndexPrefix))
                services.Add(Encoding.UTF8.GetString(change.Key.AsSpan(s_serviceIndexPrefix.Length)));
        }

        bool isRestored = Logs != earlier.Logs;
        return new CatalogDelta(
            services, isRestored || IndexOf(IndexNames.Services) != earlier.IndexOf(IndexNames.Services),
            isRestored || IndexOf(IndexNames.ConfigEntries) != earlier.IndexOf(IndexNames.ConfigEntries));
    }
}
