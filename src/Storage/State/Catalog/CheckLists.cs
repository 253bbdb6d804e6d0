using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Selects the checks of one version of a table by status. The lists of the standard statuses are built on first use, and shared by all
/// readers of that version. Thread safe.
/// </summary>
internal sealed class CheckLists(ByteMap<HealthCheck> table)
{
    private static readonly string[] s_cached = [CheckStatus.Any, CheckStatus.Passing, CheckStatus.Warning, CheckStatus.Critical];

    private readonly List<HealthCheck>?[] _lists = new List<HealthCheck>?[s_cached.Length];

    public ByteMap<HealthCheck> Table => table;

    /// <param name="status">A status (case-insensitive), or <c>any</c> (case-sensitive).</param>
    public IReadOnlyList<HealthCheck> Get(string status)
    {
        int slot = Array.IndexOf(s_cached, status);
        if (slot < 0) return Select(status);
        if (Volatile.Read(ref _lists[slot]) is { } cached) return cached;
        List<HealthCheck> checks = Select(status);
        return Interlocked.CompareExchange(ref _lists[slot], checks, null) ?? checks;
    }

    private List<HealthCheck> Select(string status)
    {
        bool any = status == CheckStatus.Any;
        var checks = new List<HealthCheck>(any ? table.Count : 0);
        foreach (ByteMapEntry<HealthCheck> entry in table.All())
        {
            if (any || entry.Value.Status.Equals(status, StringComparison.OrdinalIgnoreCase)) checks.Add(entry.Value);
        }

        return checks;
    }
}
