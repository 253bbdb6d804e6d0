using Consul.Fast.Daemon.Http.Routing;

namespace Consul.Fast.Daemon.Http;

/// <content>
/// Hands a blocking query over to its connection and back. The connection releases the exchange while the query is parked. When the result
/// arrives, it begins another exchange from the same request bytes, in which only the query's render phase runs.
/// </content>
internal sealed partial class HttpExchange
{
    /// <summary>Whether the connection can hold a parked query.</summary>
    internal bool CanPark { get; private set; }

    /// <summary>The query that the handler has parked; the exchange has no response in that case.</summary>
    internal ParkedQuery? Parked { get; private set; }

    /// <summary>The completed query that this exchange renders instead of running the route's handler.</summary>
    internal ParkedQuery? Woken { get; private set; }

    /// <summary>Marks the exchange as belonging to a connection that supports parking.</summary>
    /// <param name="woken">Null for a new request.</param>
    internal void EnableParking(ParkedQuery? woken) => (CanPark, Woken) = (woken is null, woken);

    internal void Park(ParkedQuery query)
    {
        Parked = query;
        // The pending fetch still uses these objects, so they must not be reused.
        (_keyRequest, _argumentBytes) = (null, null);
    }

    private void ResetParking() => (CanPark, Parked, Woken, DetachedBody) = (false, null, null, null);
}
