namespace Consul.Fast.Daemon.Dns.Wire;

/// <summary>Per-query limits and options for writing a response.</summary>
/// <param name="BytesMax">The maximum response size in bytes.</param>
/// <param name="AnswersMax">The maximum number of answer records.</param>
/// <param name="IsRecursive">Whether recursion is available for names outside the Consul domain.</param>
/// <param name="IsCompressed">Whether name compression is used.</param>
/// <param name="MarksTruncated">Whether the TC flag is set when answer records are omitted.</param>
/// <param name="Now">The current Unix time in seconds.</param>
internal readonly record struct ResponseOptions(
    int BytesMax, int AnswersMax, bool IsRecursive, bool IsCompressed, bool MarksTruncated, uint Now);
