using System.Buffers;
using System.IO.Hashing;
using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Daemon.Client;

/// <summary>
/// Makes a client agent's repeated reads conditional (see <see cref="ConditionalRead"/>). Every read still goes to a server, and held rows
/// reach a caller only if that server's reply lists them. The choice of the version to offer therefore affects only the size of the reply.
/// Thread safe.
/// </summary>
/// <param name="limit">Bounds the encoded size of the held rows, in bytes; null for the memory budget's share.</param>
internal sealed class HeldResults(TimeProvider time, long? limit = null)
{
    /// <summary>The number of ordinary reads that follow a reply without a patch, such as any reply from a Consul server.</summary>
    internal const int BackoffReads = 16;

    /// <summary>The memory of a held version without its rows.</summary>
    private const int EntryBytes = 512;

    private const int QueryBytes = 128;
    private const int QueriesMax = 16384;
    private const int LargeTargetSlots = 4096;
    private const int RetainedScratchMax = 16 * 1024;
    private const string InvalidPatch = "rpc error: the server's reply to a conditional read does not fit the rows that this agent holds";

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _scratch;

    private readonly ExpiringTable<string, object> _rowsByVersion = new(limit ?? MemoryBudget.Process.HeldResultBytes, time);
    private readonly ExpiringTable<QueryKey, Query> _queries = new(QueriesMax * QueryBytes, time);

    /// <summary>The hashes of the targets whose last result was large. A collision or a race only selects the costlier read.</summary>
    private readonly int[] _largeTargets = new int[LargeTargetSlots];

    /// <summary>The number of held versions.</summary>
    public int Count => _rowsByVersion.Count;

    /// <summary>Wraps the function that sends a method's RPCs. Returns it unchanged if the method has no conditional reads.</summary>
    public Func<TRequest, ValueTask<RpcResult<TReply>>> Wrap<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, Func<TRequest, ValueTask<RpcResult<TReply>>> send)
    {
        if (method.Conditional is null) return send;
        if (method.ConditionalIfLarge is null) return request => CallAsync(method, request, send);
        return request => request is QueryRequest { MinQueryIndex: > 0 } ? send(request) : CallIfLargeAsync(method, request, send);
    }

    private static ulong ComputeHash<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request)
    {
        ArrayBufferWriter<byte> encoded = _scratch ??= new ArrayBufferWriter<byte>();
        encoded.ResetWrittenCount();
        method.WriteRequest(new MsgPackWriter(encoded), request);
        if (encoded.Capacity > RetainedScratchMax) _scratch = null;
        return XxHash3.HashToUInt64(encoded.WrittenSpan, method.Slot);
    }

    /// <summary>Makes a read conditional only if the previous result for its target was large.</summary>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<RpcResult<TReply>> CallIfLargeAsync<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, TRequest request, Func<TRequest, ValueTask<RpcResult<TReply>>> send)
    {
        LargeResultRule<TRequest, TReply> rule = method.ConditionalIfLarge!;
        int hash = rule.HashTarget(request);
        int slot = hash & (LargeTargetSlots - 1);
        bool wasLarge = _largeTargets[slot] == hash;
        RpcResult<TReply> result = await (wasLarge ? CallAsync(method, request, send) : send(request));
        if (result.Error is null && rule.IsLarge(result.Value) != wasLarge) _largeTargets[slot] = wasLarge ? ~hash : hash;
        return result;
    }

    private ValueTask<RpcResult<TReply>> CallAsync<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, TRequest request, Func<TRequest, ValueTask<RpcResult<TReply>>> send)
    {
        // A blocking query would keep the offered rows alive for minutes, outside the limit.
        if (method.AsRead(request) is not { MinQueryIndex: 0 } read || read.RebuildsRows()) return send(request);
        QueryRequest copy = read.Copy();
        copy.Token = "";
        var key = new QueryKey(ComputeHash(method, (TRequest)(object)copy), read.Token.GetHashCode(StringComparison.Ordinal));
        copy.Token = read.Token;
        Query? query = _queries.Find(key) ?? _queries.Find(key.ForAllTokens);
        // The rows of a read that is never repeated are not worth holding.
        if (query is null) _queries.Set(key.ForAllTokens, new Query(), QueryBytes);
        return query is null || query.TryBackOff() ? send(request) : OfferAsync(method.Conditional!, copy, key, query, send);
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<RpcResult<TReply>> OfferAsync<TRequest, TReply>(
        ConditionalRead<TReply> form, QueryRequest request, QueryKey key, Query query, Func<TRequest, ValueTask<RpcResult<TReply>>> send)
    {
        (request.HeldVersion, object? held) = ChooseOffer(key, query);
        RpcResult<TReply> reply = await send((TRequest)(object)request);
        if (reply.Error is not null) return reply;

        // Tokens that see the whole result share one entry. The anonymous token is never told that rows were hidden.
        bool isShared = !reply.Meta.FilteredByAcls && request.Token.Length > 0;
        query = isShared ? ShareQuery(key) : FindOrAdd(key);
        if (reply.Meta.Patch is not { } patch)
        {
            query.BackOff();
            return reply;
        }

        bool isNew = patch.Version != request.HeldVersion;
        object? rows = isNew ? _rowsByVersion.Find(patch.Version) : null;
        bool isHeld = rows is not null || (!isNew && patch.Runs.Count == 0);
        rows ??= form.Assemble(patch, held, reply.Value);
        if (rows is null) return RpcResult<TReply>.Fail(InvalidPatch);
        if (isNew && !isHeld && !(isHeld = TryHold(patch, rows))) query.BackOff();
        // Other tokens may still offer the previous version of a filtered result.
        if (isNew && isShared && query.Version != patch.Version) _rowsByVersion.Remove(query.Version);
        if (isNew || !isShared) query.Version = patch.Version;
        if (isNew && isHeld && !isShared) FindOrAdd(key.ForAllTokens).FilteredVersion = patch.Version;
        return RpcResult<TReply>.Ok(
            form.Complete(reply.Value, rows), reply.Meta with { Patch = null, Origin = isHeld ? ResultOrigin.Held : ResultOrigin.Remote });
    }

    /// <summary>
    /// Returns the version to offer and its rows. The filtered results of many tokens may not all fit within the limit, but they have most
    /// rows in common, so another token's version is the next best offer.
    /// </summary>
    private (string Version, object? Rows) ChooseOffer(QueryKey key, Query query)
    {
        string own = query.Version;
        if (_rowsByVersion.Find(own) is { } rows) return (own, rows);
        return _queries.Find(key.ForAllTokens)?.FilteredVersion is { } other && _rowsByVersion.Find(other) is { } similar
            ? (other, similar) : (ConditionalRead.NoVersion, null);
    }

    private bool TryHold(RowPatch patch, object rows)
    {
        if (patch.Bytes < 0 || patch.Bytes > _rowsByVersion.EntryBytesMax - EntryBytes) return false;
        _rowsByVersion.Set(patch.Version, rows, EntryBytes + patch.Bytes);
        return true;
    }

    private Query ShareQuery(QueryKey key)
    {
        _queries.Remove(key);
        return FindOrAdd(key.ForAllTokens);
    }

    private Query FindOrAdd(QueryKey key)
    {
        if (_queries.Find(key) is { } known) return known;
        var query = new Query();
        _queries.Set(key, query, QueryBytes);
        return query;
    }

    /// <summary>Hashes of a request and of its token. A collision only causes a larger reply.</summary>
    private readonly record struct QueryKey(ulong Request, int? Token)
    {
        public QueryKey ForAllTokens => this with { Token = null };
    }

    /// <summary>The latest outcome of a request. Races between concurrent reads only cause larger replies.</summary>
    private sealed class Query
    {
        private int _ordinaryReads;

        public string Version { get; set; } = ConditionalRead.NoVersion;

        /// <summary>In the entry for all tokens, the latest version from which ACLs removed rows.</summary>
        public string? FilteredVersion { get; set; }

        public void BackOff() => _ordinaryReads = BackoffReads;

        public bool TryBackOff() => _ordinaryReads > 0 && Interlocked.Decrement(ref _ordinaryReads) >= 0;
    }
}
