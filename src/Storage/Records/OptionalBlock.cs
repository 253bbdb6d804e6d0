namespace Consul.Fast.Storage.Records;

/// <summary>A nested struct that means the same when it is empty as when it is absent.</summary>
public interface IOptionalBlock
{
    bool IsEmpty { get; }
}

/// <summary>
/// Replaces empty values with null. Clients and newer agents send empty blocks for features that they do not use, and such a record must
/// not need a higher state level.
/// </summary>
internal static class OptionalBlock
{
    public static T? OrNull<T>(T? block)
        where T : class, IOptionalBlock => block is { IsEmpty: true } ? null : block;

    public static IReadOnlyList<T>? OrNull<T>(IReadOnlyList<T>? list) => list is { Count: 0 } ? null : list;
}
