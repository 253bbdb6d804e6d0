using System.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Size limits for the metadata of config entries and intentions.</summary>
internal static class MetaRules
{
    public const int MaxValueLength = 512;
    private const int MaxKeyLength = 128;
    private const int MaxPairs = 64;

    /// <returns>All errors in one message, or null.</returns>
    public static string? Check(SortedMap<string>? meta) => ErrorListText.Format(FindErrors(meta));

    public static List<string> FindErrors(SortedMap<string>? meta)
    {
        var errors = new List<string>();
        if (meta is null) return errors;
        if (meta.Count > MaxPairs) errors.Add($"Meta exceeds maximum element count {MaxPairs}");
        foreach ((string key, string value) in meta)
        {
            if (Encoding.UTF8.GetByteCount(key) > MaxKeyLength)
                errors.Add($"Meta key {GoText.Quote(key)} exceeds maximum length {MaxKeyLength}");
            if (Encoding.UTF8.GetByteCount(value) > MaxValueLength)
                errors.Add($"Meta value for key {GoText.Quote(key)} exceeds maximum length {MaxValueLength}");
        }

        return errors;
    }
}
