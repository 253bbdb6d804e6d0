using System.Globalization;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Normalizes and validates service-splitter entries.</summary>
internal static class ServiceSplitterRules
{
    public static ServiceSplitterConfigEntry Normalize(ServiceSplitterConfigEntry entry) => entry with
    {
        Kind = ConfigEntryKinds.ServiceSplitter,
        Splits = EntryLists.Convert(entry.Splits, static split => split with { Weight = SplitWeight.Round(split.Weight) }),
    };

    /// <returns>The first error, or null.</returns>
    public static string? Check(ServiceSplitterConfigEntry entry)
    {
        if (entry.Name.Length == 0) return ConfigEntryRules.NameRequired;
        if (entry.Splits is not { Count: > 0 } splits) return "no splits configured";
        if (MetaRules.Check(entry.Meta) is { } meta) return meta;
        var seen = new HashSet<ServiceSplit>();
        foreach (ServiceSplit split in splits)
        {
            // The entry's name is not hashed for each split, because it may be long.
            var key = new ServiceSplit(0, split.Service == entry.Name ? "" : split.Service, split.ServiceSubset, split.Namespace);
            if (seen.Add(key)) continue;
            return $"split destination occurs more than once: service={GoText.Quote(key.Service.Length == 0 ? entry.Name : key.Service)}, "
                + $"subset={GoText.Quote(key.ServiceSubset)}, namespace={GoText.Quote(key.Namespace)}";
        }

        long sum = splits.Sum(static split => SplitWeight.Hundredths(split.Weight));
        return sum == SplitWeight.Whole ? null
            : $"the sum of all split weights must be 100, not {((float)sum / 100).ToString("F6", CultureInfo.InvariantCulture)}";
    }
}
