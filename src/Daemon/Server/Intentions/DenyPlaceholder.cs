using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Server.Intentions;

/// <summary>
/// The entry that a new cluster stores for bootstrap intentions that were rejected. It denies all of their sources, which their description
/// marks as placeholders.
/// </summary>
internal static class DenyPlaceholder
{
    /// <summary>Stored entries are recognized by this text, so it must not change.</summary>
    private const string Mark = "Denied in place of a rejected entry of config_entries.bootstrap";

    public static IConfigEntry Create(string destination, IEnumerable<SourceIntention> sources) => ConfigEntryRules.Normalize(
        new ServiceIntentionsConfigEntry
        {
            Name = destination,
            Sources =
            [
                .. sources.Select(static source =>
                    new SourceIntention { Name = source.Name, Peer = source.Peer, Action = SourceIntention.Deny, Description = Mark }),
            ],
        });

    /// <summary>Returns whether an entry is a placeholder to which no operator has added anything.</summary>
    public static bool IsReplaceable(IConfigEntry entry) =>
        entry is ServiceIntentionsConfigEntry { Sources: { } sources } && sources.All(IsMarked);

    /// <summary>Returns whether a placeholder still denies one of an entry's sources.</summary>
    public static bool IsPartOf(IConfigEntry entry) =>
        entry is ServiceIntentionsConfigEntry { Sources: { } sources } && sources.Any(IsMarked);

    private static bool IsMarked(SourceIntention source) => source is { Action: SourceIntention.Deny, Description: Mark };
}
