namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// The empty list of an answer that found nothing. On the wire it differs from one that nothing was left of (nil and an empty
/// array); for readers of the list there is no difference.
/// </summary>
internal static class Unset
{
    public static IReadOnlyList<T> List<T>() => Holder<T>.Value;

    public static bool Is<T>(IReadOnlyList<T> list) => ReferenceEquals(list, Holder<T>.Value);

    public static IReadOnlyList<T> IfEmpty<T>(IReadOnlyList<T> list) => list.Count == 0 ? Holder<T>.Value : list;

    /// <summary>For a reply field that represents an unset list as null.</summary>
    public static IReadOnlyList<T>? AsNull<T>(IReadOnlyList<T>? list) => list is null || Is(list) ? null : list;

    private static class Holder<T>
    {
        /// <summary>Not the shared empty array, which is what an empty collection expression gives.</summary>
        public static readonly IReadOnlyList<T> Value = new List<T>(0);
    }
}
