namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>A view of the entries with one entry written, or deleted when <paramref name="proposed"/> is null.</summary>
/// <remarks>The changed entry is matched by case-sensitive name, because peers do so and all servers must reach the same result.</remarks>
internal sealed class ProposedEntries(IConfigEntrySource entries, string kind, string name, IConfigEntry? proposed) : IConfigEntrySource
{
    public IConfigEntry? Find(string requested, string requestedName) =>
        requested == kind && requestedName == name ? proposed : entries.Find(requested, requestedName);

    public IReadOnlyList<IConfigEntry> GetByKind(string requested) => entries.GetByKind(requested);
}
