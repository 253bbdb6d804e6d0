using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Storage.State;

/// <summary>The errors of KV history. Each starts with its category, by which the HTTP API selects the status code.</summary>
public static class KvHistoryErrors
{
    private const string InvalidPrefix = "Invalid KV history request: ";
    private const string IncompletePrefix = "KV history is incomplete: ";
    private const string ConflictPrefix = "KV rollback failed its check-and-set: ";

    public static string Invalid(string reason) => InvalidPrefix + reason;

    public static string NoRule(ReadOnlySpan<byte> key) => Invalid($"no history rule covers {GoText.Quote(key)}");

    public static bool IsInvalid(string error) => error.Contains(InvalidPrefix, StringComparison.Ordinal);

    public static bool IsIncomplete(string error) => error.Contains(IncompletePrefix, StringComparison.Ordinal);

    public static bool IsConflict(string error) => error.Contains(ConflictPrefix, StringComparison.Ordinal);

    internal static string Incomplete(string reason) => IncompletePrefix + reason;

    internal static string Conflict(string reason) => ConflictPrefix + reason;
}
