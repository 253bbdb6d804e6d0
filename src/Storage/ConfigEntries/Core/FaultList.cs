namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Formats multiple errors as one message.</summary>
internal static class FaultList
{
    /// <returns>Null if there are no errors.</returns>
    public static string? Format(List<string> faults)
    {
        if (faults.Count == 0) return null;
        string head = faults.Count == 1 ? "1 error occurred:" : $"{faults.Count} errors occurred:";
        return $"{head}\n{string.Concat(faults.Select(static fault => $"\t* {fault}\n"))}\n";
    }
}
