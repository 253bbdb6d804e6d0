namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// A sentinel empty list for a query that found nothing. It is encoded as nil, whereas a list emptied by filtering is encoded as an empty
/// array. Code that reads the list sees no difference.
/// </summary>
internal static class Unset
{
    public static IReadOnlyList<T> List<T>() => Holder<T>.Value;

    public static bool Is<T>(IReadOnlyList<T> list) => ReferenceEquals(list, Holder<T>.Value);

    public static IReadOnlyList<T> IfEmpty<T>(IReadOnlyList<T> list) => list.Count == 0 ? Holder<T>.Value : list;

    /// <summary>Converts an unset list to null, for reply fields that represent it that way.</summary>
    public static IReadOnlyList<T>? AsNull<T>(IReadOnlyList<T>? list) => list is null || Is(list) ? null : list;

    private static class Holder<T>
    {
        /// <summary>Must be a distinct instance. An empty collection expression would return the shared empty array.</summary>
        public static readonly IReadOnlyList<T> Value = new List<T>(0);
    }
}
