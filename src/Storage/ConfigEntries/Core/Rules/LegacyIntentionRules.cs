using System.Text;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Validates an intention written by ID. Unlike config entry validation, reports all errors rather than the first.</summary>
public static class LegacyIntentionRules
{
    public static IReadOnlyList<string> Check(Intention intention)
    {
        ArgumentNullException.ThrowIfNull(intention);
        var errors = new List<string>();
        if (intention.SourceName.Length == 0) errors.Add("SourceName must be set");
        if (intention.DestinationName.Length == 0) errors.Add("DestinationName must be set");
        if (IntentionRules.CheckWildcard(intention.SourceName, "SourceName") is { } source) errors.Add(source);
        if (IntentionRules.CheckWildcard(intention.DestinationName, "DestinationName") is { } destination) errors.Add(destination);
        if (Encoding.UTF8.GetByteCount(intention.Description) > MetaRules.MaxValueLength)
            errors.Add($"Description exceeds maximum length {MetaRules.MaxValueLength}");
        errors.AddRange(MetaRules.FindErrors(intention.Meta));
        if (!IntentionPermissionRules.IsAction(intention.Action)) errors.Add("Action must be set to 'allow' or 'deny'");
        if (intention.Permissions is { Count: > 0 }) errors.Add("Permissions must not be set when using the legacy APIs");
        if (intention.SourceType != SourceIntention.Consul) errors.Add("SourceType must be set to 'consul'");
        return errors;
    }
}
