using Consul.Fast.Daemon.Filter;

namespace Consul.Fast.Daemon.Http;

/// <summary>Applies <c>?filter</c> to lists that the agent filters itself.</summary>
internal static class FilteredLists
{
    /// <param name="test">Null selects all rows.</param>
    /// <returns>The selected rows, or null with the error response set.</returns>
    public static async ValueTask<IReadOnlyList<T>?> FilterAsync<T>(this HttpExchange exchange, IReadOnlyList<T> rows, Predicate<T>? test)
    {
        RpcResult<IReadOnlyList<T>> selected = await FilterRunner.SelectAsync(rows, test);
        if (selected.Error is null) return selected.Value;
        exchange.Error(selected.Error);
        return null;
    }
}
