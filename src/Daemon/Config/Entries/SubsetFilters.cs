using Consul.Fast.Daemon.Filter;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Config.Entries;

/// <summary>
/// Checks the syntax of a service resolver's subset filters. Applies only to new writes: stored, restored and replicated entries may have
/// been written by a version that accepted any filter.
/// </summary>
internal static class SubsetFilters
{
    /// <summary>Returns the error for the first malformed filter, or null.</summary>
    public static string? Check(IConfigEntry entry)
    {
        if (entry is not ServiceResolverConfigEntry { Subsets: { } subsets }) return null;
        foreach ((string name, ServiceResolverSubset subset) in subsets)
        {
            if (subset.Filter.Length > 0 && !FilterParser.TryParse(subset.Filter, out _, out string error))
                return $"Filter for subset {GoText.Quote(name)} is not a valid expression: {error}";
        }

        return null;
    }
}
