using System.Globalization;
using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Agent.Local;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Cache.Core;
using Consul.Fast.Daemon.Cache.Groups;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Dns.Answers;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Telemetry;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Dns.Outages;

/// <summary>
/// Implements <c>dns_config.stale_if_error</c> on a client agent (RFC 8767): retains the last positive result of each read and token, and
/// returns it while no server can serve reads. A read without a last result fails after <see cref="PauseMax"/>, so that a resolver can
/// continue with the next name of its search list. Thread safe.
/// </summary>
internal sealed class OutageFallback(AgentConfig config, RpcServices services, LocalState local, TimerWheel timers, IMetrics metrics)
{
    /// <summary>The memory of a last result's key and table entry.</summary>
    private const int EntryBytes = 1024;

    private const string NoLastResult = "no server responds, and the name has no last result";

    /// <summary>The silence that a name without a last result waits out. A resolver's default timeout is 5 seconds.</summary>
    internal static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(3);

    private readonly bool _deniesWhenDown = config.Acl is { Enabled: true, DownPolicy: "deny" };
    private readonly OutageProbe _probe = new(services, config.Node.Datacenter, local.NodeName, timers.Time);
    private readonly LocalHealthOverlay _overlay = new(local, config.Node.Datacenter);

    /// <summary>Replaced instead of cleared, so that the reads in flight cannot bring a result back.</summary>
    private volatile LastResultTable _table = CreateTable();
    private long _served;
    private long _servedAt;

    /// <summary>Reads from the servers, or else returns the last result and marks the lookup.</summary>
    public ValueTask<RpcResult<T>> ReadAsync<TRequest, T>(
        CatalogReader reader, ServiceMethod<TRequest, T> method, TRequest request, DnsLookup lookup)
        where TRequest : QueryRequest =>
        IsEnabled(lookup) ? ReadOrFallBackAsync(reader, method, request, lookup) : reader.QueryServersAsync(method, request, lookup);

    /// <summary>
    /// Retains the result of a group's lookup. Returns the last result and marks the lookup if that result lacks all members, because no
    /// server is available. Otherwise returns null.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public async ValueTask<IReadOnlyList<CheckServiceNode>?> CoverGroupAsync(
        RpcResult<GroupResult<CheckServiceNode>> found, ServiceSpecificRequest request, DnsLookup lookup)
    {
        if (!IsEnabled(lookup)) return null;
        CacheKey key = GetKey(HealthMethods.ServiceNodes.Name, request);
        long now = timers.Time.GetTimestamp();
        if (found is { Error: null, Value: { HasMember: true } group })
        {
            // During an outage, the members expire one after another.
            if (!group.IsPartial || found.Meta.CacheAgeSeconds == 0)
                Retain(_table, key, HealthMethods.ServiceNodes, RpcResult<IReadOnlyList<CheckServiceNode>>.Ok(group.Rows, found.Meta), now);
            return null;
        }

        string error = found.Error ?? found.Value.FormatEmptyError();
        if (RpcErrors.IsAclDenied(error))
            Retain(_table, key, HealthMethods.ServiceNodes, RpcResult<IReadOnlyList<CheckServiceNode>>.Fail(error), now);
        if (Find(key, lookup.Settings.Config) is not IReadOnlyList<CheckServiceNode> last) return null;
        if (!_probe.IsSilent && !await _probe.ConfirmOutageAsync(request.Token)) return null;
        (lookup.UsesLastResult, lookup.IsStorable) = (true, false);
        return _overlay.ApplyToGroup(last, request);
    }

    /// <summary>Counts a response that was built from a last result.</summary>
    public void NoteServed()
    {
        Volatile.Write(ref _servedAt, timers.Time.GetTimestamp());
        Interlocked.Increment(ref _served);
        metrics.IncrCounter("dns.stale_if_error");
    }

    /// <summary>Returns the <c>dns</c> stats group, once a last result has been served.</summary>
    public IEnumerable<StatGroup> GetStats()
    {
        long served = Volatile.Read(ref _served);
        if (served == 0) yield break;
        long seconds = (long)timers.Time.GetElapsedTime(Volatile.Read(ref _servedAt)).TotalSeconds;
        yield return new StatGroup("dns",
        [
            new("stale_if_error_last", string.Create(CultureInfo.InvariantCulture, $"{seconds}s")),
            new("stale_if_error_responses", served.ToString(CultureInfo.InvariantCulture)),
        ]);
    }

    private bool IsEnabled(DnsLookup lookup)
    {
        if (lookup.Settings.Config is { StaleIfError.Ticks: > 0, AllowStale: true, UseCache: false } && !_deniesWhenDown) return true;

        // A reload has disabled the fallback, so the results would miss this lookup's reply.
        if (!_table.IsEmpty) _table = CreateTable();
        return false;
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<RpcResult<T>> ReadOrFallBackAsync<TRequest, T>(
        CatalogReader reader, ServiceMethod<TRequest, T> method, TRequest request, DnsLookup lookup)
        where TRequest : QueryRequest
    {
        CacheKey key = GetKey(method.Name, request) with { Peer = request.PeerName };
        Task<RpcResult<T>>? reading = null;
        if (!_probe.IsSilent)
        {
            // The read outlives a lookup that falls back, so that even a late reply replaces the last result.
            (RpcResult<T> prompt, reading) =
                await RefreshAsync(reader, method, request, lookup, key).WaitAtMostAsync(OutageProbe.OverdueAfter, timers);
            if (reading is null && prompt.Error is null) return prompt;
            reading ??= Task.FromResult(prompt);
            // An error needs no confirmation unless a last result would replace it.
            bool isFinal = reading.IsCompleted && Find(key, lookup.Settings.Config) is null;
            if (isFinal || !await DetectOutageAsync(reading, request.Token)) return await reading;
        }

        if (Find(key, lookup.Settings.Config) is { } last)
        {
            (lookup.UsesLastResult, lookup.IsStorable) = (true, false);
            return RpcResult<T>.Ok((T)_overlay.Apply(last, request));
        }

        if (PauseMax - _probe.Silence is { Ticks: > 0 } remaining)
        {
            reading ??= RefreshAsync(reader, method, request, lookup, key).AsTask();
            await reading.WaitAtMostAsync(remaining, timers.Time, CancellationToken.None);
            if (!reading.IsCompleted && !await DetectOutageAsync(reading, request.Token)) return await reading;
        }

        return reading is { IsCompleted: true } ? await reading : RpcResult<T>.Fail(NoLastResult);
    }

    /// <summary>Waits until a read has a server's reply, or the servers turn out to be unavailable. Returns true for the latter.</summary>
    /// <param name="reading">A read that is overdue or has failed.</param>
    private async Task<bool> DetectOutageAsync<T>(Task<RpcResult<T>> reading, string token)
    {
        while (!reading.IsCompleted)
        {
            Task<bool> confirming = _probe.ConfirmOutageAsync(token);
            await Task.WhenAny(reading, confirming);
            if (!reading.IsCompleted && await confirming) return true;
            await reading.WaitAtMostAsync(OutageProbe.OverdueAfter, timers.Time, CancellationToken.None);
        }

        return (await reading).Error is { } error
            && (OutageProbe.ProvesOutage(error) || (OutageProbe.SuggestsOutage(error) && await _probe.ConfirmOutageAsync(token)));
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<RpcResult<T>> RefreshAsync<TRequest, T>(
        CatalogReader reader, ServiceMethod<TRequest, T> method, TRequest request, DnsLookup lookup, CacheKey key)
        where TRequest : QueryRequest
    {
        LastResultTable table = _table;
        long readAt = timers.Time.GetTimestamp();
        RpcResult<T> result = await reader.QueryServersAsync(method, request, lookup);
        if (result.Error is null) _probe.NoteReply();
        Retain(table, key, method, result, readAt);
        return result;
    }

    private void Retain<TRequest, T>(
        LastResultTable table, in CacheKey key, ServiceMethod<TRequest, T> method, in RpcResult<T> result, long readAt)
    {
        if (result.Error is { } error)
        {
            if (RpcErrors.IsTokenNotFound(error)) _table = CreateTable();
            else if (RpcErrors.IsPermissionDenied(error) || ZoneResult.Create(error).Kind == ZoneResultKind.Unknown)
                table.Invalidate(key, readAt);
        }
        else if (SelectRetained(result.Value) is { } value)
        {
            long bytes = table.Find(key) is { } known && HasSameRows(known.Value, value)
                ? known.Bytes : EntryBytes + DecodedSize.Estimate(method.WriteReply, RpcResult<T>.Ok((T)value));
            table.Set(key, new LastResult(value, bytes, readAt, result.Meta.LastContact));
        }
        else
        {
            table.Invalidate(key, readAt);
        }
    }

    private static LastResultTable CreateTable() => new(MemoryBudget.Process.LastResultBytes);

    private object? Find(in CacheKey key, DnsConfig dns)
    {
        if (_table.Find(key) is not { } last) return null;
        TimeSpan age = timers.Time.GetElapsedTime(last.ReadAt);
        return age <= dns.StaleIfError && age + last.Lag <= dns.MaxStale ? last.Value : null;
    }

    /// <summary>Returns the part of a result that DNS needs. Null for an empty result, because unknown names are unbounded.</summary>
    private static object? SelectRetained(object? value) => value switch
    {
        NodeServiceList { Node: { } node } => new NodeServiceList(node, null),
        PreparedQueryExecuteResponse { Nodes.Count: > 0 } or IReadOnlyList<object> { Count: > 0 } or string { Length: > 0 } => value,
        _ => null,
    };

    private static bool HasSameRows(object known, object value) => (known, value) switch
    {
        (PreparedQueryExecuteResponse left, PreparedQueryExecuteResponse right) => left.HasSameRows(right),
        (NodeServiceList left, NodeServiceList right) => ReferenceEquals(left.Node, right.Node),
        _ => ReferenceEquals(known, value),
    };

    private static CacheKey GetKey(string method, QueryRequest request) => request switch
    {
        ServiceSpecificRequest service => CacheKeys.ForService(method, request.Datacenter, service),
        NodeSpecificRequest node => CacheKeys.ForNode(method, request.Datacenter, node),
        PreparedQueryExecuteRequest query => CacheKeys.ForQuery(method, request.Datacenter, query),
        DcSpecificRequest nodes => CacheKeys.ForDatacenter(method, request.Datacenter, nodes),
        DatacentersRequest datacenters => CacheKeys.ForAll(method, request.Datacenter, datacenters),
        _ => throw new ArgumentException($"{method} has no key for its last results.", nameof(request)),
    };
}
