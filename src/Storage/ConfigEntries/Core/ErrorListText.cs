namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Formats multiple errors as one message.</summary>
internal static class ErrorListText
{
    /// <returns>Null if there are no errors.</returns>
    public static string? Format(List<string> errors)
    {
        if (errors.Count == 0) return null;
        string head = errors.Count == 1 ? "1 error occurred:" : $"{errors.Count} errors occurred:";
        return $"{head}\n{string.Concat(errors.Select(static error => $"\t* {error}\n"))}\n";
    }
}
