namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>A view of the entries with one entry written, or deleted when <paramref name="proposed"/> is null.</summary>
/// <remarks>The changed entry is matched by case-sensitive name, because peers do so and all servers must reach the same result.</remarks>
internal sealed class ProposedEntries(IConfigEntrySource entries, string kind, string name, IConfigEntry? proposed) : IConfigEntrySource
{
    public IConfigEntry? Find(string asked, string askedName) =>
        asked == kind && askedName == name ? proposed : entries.Find(asked, askedName);

    public IReadOnlyList<IConfigEntry> OfKind(string asked) => entries.OfKind(asked);
}
