namespace Consul.Fast.Daemon.Config;

/// <summary>Formats several errors as one message.</summary>
internal static class ErrorList
{
    public static string Format(IReadOnlyList<string> errors)
    {
        string head = errors.Count == 1 ? "1 error occurred:" : $"{errors.Count} errors occurred:";
        return $"{head}\n{string.Concat(errors.Select(static error => $"\t* {error}\n"))}\n";
    }

    /// <summary>Formats decoding errors as one message, in ordinal order.</summary>
    public static string FormatDecoding(IReadOnlyCollection<string> errors)
    {
        string lines = string.Join('\n', errors.Order(StringComparer.Ordinal).Select(static error => "* " + error));
        return $"{errors.Count} error(s) decoding:\n\n{lines}";
    }
}
