using System.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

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
        if (IsPartial(intention.SourceName)) faults.Add("SourceName: wildcard character '*' cannot be used with partial values");
        if (IsPartial(intention.DestinationName)) faults.Add("DestinationName: wildcard character '*' cannot be used with partial values");
        if (IsLonger(intention.Description, MetaRules.MaxValueLength))
            faults.Add($"Description exceeds maximum length {MetaRules.MaxValueLength}");
        AddMetaFaults(intention.Meta ?? SortedMap<string>.Empty, faults);
        if (!IntentionPermissionRules.IsAction(intention.Action)) faults.Add("Action must be set to 'allow' or 'deny'");
        if (intention.Permissions is { Count: > 0 }) faults.Add("Permissions must not be set when using the legacy APIs");
        if (intention.SourceType != SourceIntention.Consul) faults.Add("SourceType must be set to 'consul'");
        return faults;
    }

    private static void AddMetaFaults(SortedMap<string> meta, List<string> faults)
    {
        if (meta.Count > MetaRules.MaxPairs) faults.Add($"Meta exceeds maximum element count {MetaRules.MaxPairs}");
        foreach ((string key, string value) in meta)
        {
            if (IsLonger(key, MetaRules.MaxKeyLength))
                faults.Add($"Meta key {GoText.Quote(key)} exceeds maximum length {MetaRules.MaxKeyLength}");
            if (IsLonger(value, MetaRules.MaxValueLength))
                faults.Add($"Meta value for key {GoText.Quote(key)} exceeds maximum length {MetaRules.MaxValueLength}");
        }
    }

    private static bool IsPartial(string name) =>
        name != ConfigEntryKinds.Wildcard && name.Contains('*', StringComparison.Ordinal);

    private static bool IsLonger(string text, int most) => Encoding.UTF8.GetByteCount(text) > most;
}
