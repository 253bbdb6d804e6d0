using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Reconciles a new service-intentions entry with the stored entry it replaces.</summary>
internal static class IntentionUpdate
{
    /// <summary>Rejects attempts to set or change the legacy ID of an existing source, and preserves creation times.</summary>
    /// <returns>The entry to write, or the reason it is rejected.</returns>
    public static (ServiceIntentionsConfigEntry? Entry, string? Error) Over(
        ServiceIntentionsConfigEntry stored, ServiceIntentionsConfigEntry written)
    {
        IReadOnlyList<SourceIntention> known = stored.Sources ?? [];
        SourceIntention[] sources = [.. written.Sources ?? []];
        if (!Array.Exists(sources, static source => source.LegacyId.Length > 0)) return (written, null);
        for (int i = 0; i < sources.Length; i++)
        {
            string id = sources[i].LegacyId;
            if (id.Length == 0) continue;
            (string, string) name = (sources[i].Peer, sources[i].Name);
            if (known.LastOrDefault(source => (source.Peer, source.Name) == name) is { } same && same.LegacyId != id)
                return (null, $"Sources[{i}].LegacyID: cannot set this field{(same.LegacyId.Length == 0 ? "" : " to a different value")}");
            if (known.LastOrDefault(source => source.LegacyId == id)?.LegacyCreateTime is { } created)
                sources[i] = sources[i] with { LegacyCreateTime = created.IsZero ? (GoTime?)null : created };
        }

        return (written with { Sources = sources }, null);
    }
}
