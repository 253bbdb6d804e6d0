namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Normalizes and validates the lists in config entries.</summary>
internal static class EntryLists
{
    /// <summary>Returns the first error in a list, prefixed with the field's name and the item's index.</summary>
    public static string? FirstError<T>(string field, IReadOnlyList<T>? items, Func<T, string?> check) => items?
        .Select((item, index) => check(item) is { } error ? $"{field}[{index}]: {error}" : null)
        .FirstOrDefault(static error => error is not null);

    /// <summary>Converts the items of a list, and keeps a null list null.</summary>
    public static IReadOnlyList<T>? Convert<T>(IReadOnlyList<T>? items, Func<T, T> convert) =>
        items is null ? null : [.. items.Select(convert)];

    /// <summary>Fills in the kind of the references that have none.</summary>
    public static IReadOnlyList<ResourceReference>? WithDefaultKind(IReadOnlyList<ResourceReference>? references, string kind) =>
        Convert(references, reference => reference.Kind.Length == 0 ? reference with { Kind = kind } : reference);
}
