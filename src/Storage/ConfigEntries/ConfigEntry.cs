using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>A cluster-wide config entry, identified by kind and name (case-insensitive). Immutable.</summary>
public interface IConfigEntry
{
    /// <summary>One of <see cref="ConfigEntryKinds"/>, regardless of the entry's own <c>Kind</c> field.</summary>
    string EntryKind { get; }

    string Name { get; }

    SortedMap<string>? Meta { get; }

    ulong CreateIndex { get; }

    ulong ModifyIndex { get; }

    IConfigEntry WithIndexes(ulong createIndex, ulong modifyIndex);

    /// <summary>Returns the form in which the entry is stored.</summary>
    internal IConfigEntry Normalize();

    /// <summary>Returns the validation error of a normalized entry, or null. Called by <see cref="ConfigEntryRules.Check"/>.</summary>
    internal string? Check();
}

/// <summary>The fields with which the entries of every kind end.</summary>
public abstract record ConfigEntryBase
{
    [Field(OmitEmpty = true)]
    public SortedMap<string>? Meta { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }
}
