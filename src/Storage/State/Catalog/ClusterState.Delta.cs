using System.Text;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>What differs between two states, for a reader that follows many services.</summary>
/// <param name="Services">The lowercased names of the services whose instances, nodes or checks may differ.</param>
/// <param name="MeshServices">The services whose proxies, Connect-native instances or gateways may differ.</param>
/// <param name="ConfigEntries">One version of each config entry that differs.</param>
public sealed record CatalogDelta(
    IReadOnlyList<string> Services, IReadOnlyList<string> MeshServices, IReadOnlyList<IConfigEntry> ConfigEntries);

/// <summary>The tables that <see cref="ClusterState.FindChangesSince"/> compares. Unlike a state, it keeps no other rows alive.</summary>
public sealed class CatalogBaseline(ClusterState state)
{
    internal ByteMap<IndexRow> Index { get; } = state.Tables.Index;

    internal ByteMap<NodeService> MeshInstances { get; } = state.Tables.ServicesByConnect;

    internal ByteMap<GatewayService> GatewayLinks { get; } = state.Tables.Generic.Get(GatewayServices.ByService);

    internal ByteMap<IConfigEntry> ConfigEntries { get; } = state.Tables.Generic.Get(ConfigEntryWriter.Table);
}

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
    public CatalogDelta FindChangesSince(CatalogBaseline earlier)
    {
        ArgumentNullException.ThrowIfNull(earlier);
        var services = new List<string>();
        foreach (ByteMapChange<IndexRow> change in ByteMapDiff.Compare(earlier.Index, Tables.Index))
        {
            if (change.Key.AsSpan().StartsWith(s_serviceIndexPrefix))
                services.Add(KeyBuilder.Decode(change.Key.AsSpan(s_serviceIndexPrefix.Length)));
        }

        IEnumerable<string> meshServices = FindChangedRows(earlier.MeshInstances, Tables.ServicesByConnect)
            .Select(static row => ServiceWriter.ConnectName(row)!)
            .Concat(FindChangedRows(earlier.GatewayLinks, GatewayServices.ByService).Select(static link => link.Service));
        return new CatalogDelta(services, [.. meshServices], [.. FindChangedRows(earlier.ConfigEntries, ConfigEntryWriter.Table)]);
    }

    private static IEnumerable<T> FindChangedRows<T>(ByteMap<T> before, ByteMap<T> after)
        where T : class =>
        ReferenceEquals(before, after) ? [] : ByteMapDiff.Compare(before, after).Select(static change => change.After ?? change.Before!);

    private IEnumerable<T> FindChangedRows<T>(ByteMap<T> before, GenericTable<T> table)
        where T : class => FindChangedRows(before, Tables.Generic.Get(table));
}
