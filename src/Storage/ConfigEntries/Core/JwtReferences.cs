using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Ensures that every JWT provider that an intention names exists.</summary>
internal static class JwtReferences
{
    /// <param name="proposed">The new entry, or null to delete it.</param>
    /// <returns>The reason the change is rejected, or null.</returns>
    public static string? Check(IValidatedEntries entries, string kind, string name, IConfigEntry? proposed)
    {
        if (proposed is ServiceIntentionsConfigEntry written)
        {
            string? missing = GetProviders(written).FirstOrDefault(
                provider => entries.Find(ConfigEntryKinds.JwtProvider, provider) is null);
            return missing is null ? null : $"JWT provider {GoText.Quote(missing)} does not exist; write its config entry first";
        }

        if (kind != ConfigEntryKinds.JwtProvider || proposed is not null) return null;
        bool isUsed = entries.GetJwtIntentions().Cast<ServiceIntentionsConfigEntry>().SelectMany(GetProviders)
            .Contains(name, StringComparer.OrdinalIgnoreCase);
        return isUsed ? $"JWT provider {GoText.Quote(name)} cannot be deleted while an intention names it" : null;
    }

    public static IEnumerable<string> GetProviders(ServiceIntentionsConfigEntry entry) => (entry.Sources ?? [])
        .SelectMany(static source => source.Permissions ?? []).Select(static permission => permission.Jwt).Prepend(entry.Jwt)
        .SelectMany(static jwt => jwt?.Providers ?? []).Select(static provider => provider.Name);
}
