namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>
/// Declares a config entry kind on a partial record in this namespace. The source generator adds the kind to
/// <see cref="ConfigEntryKinds"/>, and to every class whose attribute requests code for <see cref="IConfigEntry"/>.
/// </summary>
/// <param name="kind">A constant of <see cref="ConfigEntryKinds"/>.</param>
[AttributeUsage(AttributeTargets.Class)]
public sealed class ConfigEntryAttribute(string kind) : Attribute
{
    public string Kind => kind;

    /// <summary>The state level that the kind needs; 0 only for the kinds of Consul 1.10.</summary>
    public int Level { get; init; }

    /// <summary>The first Consul version that stores a kind of level 1.</summary>
    public string? ConsulVersion { get; init; }

    /// <summary>The name of the only entry, if the kind has only one.</summary>
    public string? SingletonName { get; init; }

    /// <summary>Entries are written only in the primary datacenter, and are not replicated.</summary>
    public bool IsPrimaryOnly { get; init; }

    /// <summary>
    /// The leader of each datacenter computes the entries from other entries. Clients cannot write them, they are not replicated, and a
    /// restore may leave them out.
    /// </summary>
    public bool IsDerived { get; init; }

    /// <summary>
    /// The position in dependency order: replication writes lower ranks first, and deletes them last. Set it for a kind that others depend
    /// on, such as those that define service protocols.
    /// </summary>
    public int DependencyRank { get; init; } = int.MaxValue;
}
