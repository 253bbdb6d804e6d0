using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Http.Routing;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Applies <c>translate_wan_addrs</c> to results from other datacenters.</summary>
internal static class AddressTranslation
{
    /// <summary>Translated lists, keyed by their source list. A given list is always translated by the same rule.</summary>
    private static readonly ConditionalWeakTable<object, object> s_translated = [];

    /// <summary>Returns whether a response's addresses must be translated to WAN addresses.</summary>
    /// <param name="datacenter">The datacenter that the result comes from; empty for the local datacenter.</param>
    public static bool IsTranslated(this ReadResponse response, string datacenter) =>
        response.Options.Node.TranslateWanAddresses && datacenter.Length > 0 && datacenter != response.Options.Datacenter;

    /// <summary>Returns the rows, with their addresses translated if required.</summary>
    /// <param name="isCached">Whether the list is cached, in which case its translation is cached too.</param>
    public static IReadOnlyList<T> Translate<T>(
        this ReadResponse response, string datacenter, IReadOnlyList<T> rows, Func<T, T> translate, bool isCached = false)
    {
        if (rows.Count == 0 || !response.IsTranslated(datacenter)) return rows;
        return isCached ? (T[])s_translated.GetValue(rows, rows => Translated((IReadOnlyList<T>)rows)) : Translated(rows);

        T[] Translated(IReadOnlyList<T> rows) => [.. rows.Select(translate)];
    }
}
