using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Daemon.Cache.Groups;

/// <summary>The names of the federated datacenters. The local servers list them, and only while they are requested. Thread safe.</summary>
internal sealed class KnownDatacenters(RpcServices services, TimeProvider time)
{
    /// <summary>A request waits for a new list if the last attempt is older than this. After half of it, a refresh starts.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long a datacenter stays known after the servers have stopped listing it. A restarted server lists only its own datacenter until
    /// it has joined the WAN pool, and that must not silently shrink a group.
    /// </summary>
    public static readonly TimeSpan Retention = TimeSpan.FromMinutes(10);

    /// <summary>How long after the start of a refresh requests wait for it, if there is an earlier list.</summary>
    private static readonly TimeSpan s_refreshWait = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan s_firstWait = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();

    /// <summary>Each known name, with the timestamp of the first list that lacked it. Only the refresh in flight uses it.</summary>
    private readonly SortedDictionary<string, long?> _unlistedSince = new(StringComparer.Ordinal);

    private (Task Task, long StartedAt) _refresh = (Task.CompletedTask, 0);
    private volatile Listing? _last;
    private volatile string _error = LocalWait.FormatTimeout(s_firstWait);

    /// <summary>Returns the names, as the same array until they change. Fails only if the servers have never listed them.</summary>
    public async ValueTask<RpcResult<string[]>> GetAsync()
    {
        Listing? last = _last;
        TimeSpan age = last is null ? TimeSpan.MaxValue : time.GetElapsedTime(last.CheckedAt);
        if (age < Lifetime / 2) return last!.Names;
        (Task refresh, long startedAt) = Refresh();
        TimeSpan left = (last is null ? s_firstWait : s_refreshWait) - time.GetElapsedTime(startedAt);
        if (age >= Lifetime && left > TimeSpan.Zero) await refresh.WaitAtMostAsync(left, time, CancellationToken.None);
        return _last is { } current ? current.Names : RpcResult<string[]>.Fail(_error);
    }

    /// <summary>Starts a refresh, or joins the refresh in flight.</summary>
    private (Task Task, long StartedAt) Refresh()
    {
        lock (_gate)
        {
            if (_refresh.Task.IsCompleted) _refresh = (Task.Run(RefreshAsync), time.GetTimestamp());
            return _refresh;
        }
    }

    private async Task RefreshAsync()
    {
        RpcResult<IReadOnlyList<string>> listed =
            await services.CallAsync(CatalogMethods.ListDatacenters, new DatacentersRequest { IsUrgent = true });
        string[]? names = _last?.Names;
        if (listed.Error is { } error) _error = error;
        else if (Merge(listed.Value) is var merged && names?.SequenceEqual(merged) != true) names = merged;
        if (names is not null) _last = new Listing(names, time.GetTimestamp());
    }

    private string[] Merge(IReadOnlyList<string> listed)
    {
        foreach (string name in _unlistedSince.Keys.Except(listed).ToArray())
        {
            if (time.GetElapsedTime(_unlistedSince[name] ??= time.GetTimestamp()) >= Retention) _unlistedSince.Remove(name);
        }

        foreach (string name in listed) _unlistedSince[name] = null;
        return [.. _unlistedSince.Keys];
    }

    private sealed record Listing(string[] Names, long CheckedAt);
}
