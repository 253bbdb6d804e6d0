using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>The fields of an object in <c>DebugConfig</c>. Unset values are shown as empty.</summary>
internal sealed record DebugGroup(IReadOnlyList<(string Name, object? Value)> Settings)
{
    public static IEnumerable<string> List(IEnumerable<string>? items) => items ?? [];

    public static IEnumerable<DebugGroup> List<T>(IEnumerable<T?>? items, Func<T, DebugGroup> show)
        where T : class => (items ?? []).OfType<T>().Select(show);

    public static DebugGroup Map<T>(IEnumerable<KeyValuePair<string, T>>? pairs) =>
        new([.. (pairs ?? []).Select(static pair => (pair.Key, (object?)pair.Value))]);

    public static DebugGroup Map<T>(IEnumerable<KeyValuePair<string, T>>? pairs, Func<T, DebugGroup> show) =>
        new([.. (pairs ?? []).Select(pair => (pair.Key, (object?)show(pair.Value)))]);

    public static DebugGroup Map(FreeMap? map) =>
        new([.. (map?.Pairs ?? SortedMap<object?>.Empty).Select(static pair => (pair.Key, Free(pair.Value)))]);

    private static object? Free(object? value) => value switch
    {
        FreeMap map => Map(map),
        IReadOnlyList<object?> list => list.Select(Free).ToArray(),
        _ => value,
    };
}
