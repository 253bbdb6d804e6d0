using System.Text;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Validates an intention written by ID. Unlike config entry validation, reports all errors rather than the first.</summary>
public static class LegacyIntentionRules
{
    public static IReadOnlyList<string> Check(Intention intention)
    {
        ArgumentNullException.ThrowIfNull(intention);
        var faults = new List<string>();
        if (intention.SourceName.Length == 0) faults.Add("SourceName must be set");
        if (intention.DestinationName.Length == 0) faults.Add("DestinationName must be set");
        if (IntentionRules.CheckWildcard(intention.SourceName, "SourceName") is { } source) faults.Add(source);
        if (IntentionRules.CheckWildcard(intention.DestinationName, "DestinationName") is { } destination) faults.Add(destination);
        if (Encoding.UTF8.GetByteCount(intention.Description) > MetaRules.MaxValueLength)
            faults.Add($"Description exceeds maximum length {MetaRules.MaxValueLength}");
        faults.AddRange(MetaRules.Faults(intention.Meta));
        if (!IntentionPermissionRules.IsAction(intention.Action)) faults.Add("Action must be set to 'allow' or 'deny'");
        if (intention.Permissions is { Count: > 0 }) faults.Add("Permissions must not be set when using the legacy APIs");
        if (intention.SourceType != SourceIntention.Consul) faults.Add("SourceType must be set to 'consul'");
        return faults;
    }
}
