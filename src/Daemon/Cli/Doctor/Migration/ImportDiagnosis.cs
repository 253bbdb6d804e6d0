using Consul.Fast.Daemon.Pools;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>
/// Explains a server that waits for the import of Consul's data. Such a server can resolve no ACL token, so the explanation comes from the
/// error with which it rejects requests.
/// </summary>
internal static class ImportDiagnosis
{
    /// <returns>Whether the error is that of a waiting server.</returns>
    public static bool TryReport(string? error, Diagnosis diagnosis)
    {
        const string Start = $"{RpcErrors.NoLeader}: ";
        if (error is null || !ImportTag.IsWaiting(error)) return false;
        int start = error.IndexOf(Start, StringComparison.Ordinal);
        // The client puts the response's body in parentheses.
        diagnosis.AddCause(Areas.Quorum, start < 0 ? error : error[(start + Start.Length)..].TrimEnd(')', '\n'));
        return true;
    }
}
