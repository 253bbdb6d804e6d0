using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cache.Changes;

/// <summary>
/// Serves a client agent's blocking <c>KVS.List</c> queries from the rows in <see cref="KvListings"/>, so that the servers send only the
/// changed keys. Thread safe.
/// </summary>
/// <remarks>
/// Every result follows from a <c>KVS.ListChanges</c> RPC that was sent after the request arrived, with its token and consistency mode. It
/// is therefore as current and as authorized as the ordinary read, and fails when that would. A null result in this class means that the
/// request continues with <c>KVS.List</c>.
/// </remarks>
internal sealed class KvListReader(RpcServices services, KvListings listings, TimeProvider time)
{
    /// <summary>Bounds the revalidations of one wait, in case the change log overflows faster than an RPC returns.</summary>
    private const int WaitAttemptsMax = 3;

    /// <summary>Returns what <c>KVS.List</c> would. Deducts the time that it has waited from the request's wait time.</summary>
    public async ValueTask<RpcResult<IReadOnlyList<KvRow>>> ReadAsync(KeyRequest request)
    {
        if (listings.Open(request) is not { } listing) return await services.CallAsync(KvsMethods.List, request);
        try
        {
            if (await FollowAsync(listing, request) is { } found)
            {
                return found.Error is { } error
                    ? RpcResult<IReadOnlyList<KvRow>>.Fail(error)
                    : RpcResult<IReadOnlyList<KvRow>>.Ok(found.Value.Entries, found.Meta);
            }

            RpcResult<IReadOnlyList<KvRow>> result = await services.CallAsync(KvsMethods.List, request);
            if (result.Error is null) listings.Reconsider(listing, result.Value);
            return result;
        }
        finally
        {
            listings.Release(listing);
        }
    }

    /// <summary>Returns whether a result ends the wait of the requests that have these rows. After a restore, its index may not.</summary>
    private static bool EndsWait(in RpcResult<KvListingRows> result, KvListingRows rows) =>
        result.Error is not null || result.Value.ListIndex > rows.ListIndex || result.Value.Entries != rows.Entries;

    private async ValueTask<RpcResult<KvListingRows>?> FollowAsync(KvListing listing, KeyRequest request)
    {
        while (listing.Rows is { } rows)
        {
            if (rows.ListIndex != request.MinQueryIndex)
            {
                RpcResult<KvListingRows>? current = await FetchAsync(listing, rows, request);
                if (current is not { Error: null } fetched || fetched.Value.ListIndex > request.MinQueryIndex) return current;
                // Only a server can tell whether a higher index comes from before a restore.
                if (fetched.Value.ListIndex < request.MinQueryIndex || listing.Rows is null) return null;
                rows = fetched.Value;
            }

            // Lock holders use consistent queries, and must learn of a failure without the delay of a second RPC.
            if (request.RequireConsistent) return await WaitAsync(listing, rows, request);
            if (!listing.TryJoin(rows.ListIndex, out KvWaitRound round)) return await RunRoundAsync(listing, rows, request, round);

            long start = time.GetTimestamp();
            await round.Outcome.Task.WaitAtMostAsync(LocalWait.Get(request), time, request.Cancellation);
            DeductWait(request, start);
            if (!round.Outcome.Task.IsCompleted) return await FetchAsync(listing, rows, request);
            if (await round.Outcome.Task is { } shared) return shared;
        }

        return null;
    }

    /// <summary>Waits on a server, for this request and for those that join it.</summary>
    private async ValueTask<RpcResult<KvListingRows>?> RunRoundAsync(
        KvListing listing, KvListingRows rows, KeyRequest request, KvWaitRound round)
    {
        RpcResult<KvListingRows>? result = null;
        try
        {
            return result = await WaitAsync(listing, rows, request);
        }
        finally
        {
            listing.Close(round);
            if (round.IsShared && result is { } ended && EndsWait(ended, rows))
                _ = ConfirmAsync(listing, rows, latest: ended.Error is null ? ended.Value : rows, round, request.ExtraHolds);
            else round.Outcome.SetResult(null);
        }
    }

    /// <summary>The round's reply may predate the requests that joined it, so they share the reply to a second RPC.</summary>
    private async Task ConfirmAsync(KvListing listing, KvListingRows rows, KvListingRows latest, KvWaitRound round, byte extraHolds)
    {
        try
        {
            RpcResult<KvListingRows>? result = await FetchAsync(listing, latest, new KeyRequest { ExtraHolds = extraHolds });
            round.Outcome.SetResult(result is { } confirmed && EndsWait(confirmed, rows) ? result : null);
        }
        catch (Exception ex)
        {
            round.Outcome.SetException(ex);
        }
    }

    /// <summary>Waits on a server until the rows change, or the wait time ends.</summary>
    private async ValueTask<RpcResult<KvListingRows>?> WaitAsync(KvListing listing, KvListingRows rows, KeyRequest request)
    {
        for (int attempt = 0; attempt < WaitAttemptsMax; attempt++)
        {
            long start = time.GetTimestamp();
            RpcResult<KvListChanges> reply = await SendAsync(listing, rows, request, request.MaxQueryTime);
            DeductWait(request, start);
            RpcResult<KvListingRows>? result = Apply(listing, rows, reply);
            if (result is null || reply is not { Error: null, Value.Revalidated: true } || reply.Value.ListIndex != rows.ListIndex)
                return result;
            rows = result.Value.Value;
        }

        return null;
    }

    /// <summary>Brings the rows up to date without waiting.</summary>
    private async ValueTask<RpcResult<KvListingRows>?> FetchAsync(KvListing listing, KvListingRows rows, KeyRequest request) =>
        Apply(listing, rows, await SendAsync(listing, rows, request, QueryRequest.NoWait));

    private ValueTask<RpcResult<KvListChanges>> SendAsync(KvListing listing, KvListingRows rows, KeyRequest request, TimeSpan wait) =>
        services.CallAsync(KvsMethods.ListChanges, new KvListChangesRequest
        {
            Datacenter = listing.Key.Datacenter,
            Token = listing.Key.Token,
            Prefix = listing.Prefix,
            AllowStale = listing.Key.AllowStale,
            RequireConsistent = request.RequireConsistent,
            ExtraHolds = request.ExtraHolds,
            MinQueryIndex = rows.Position,
            View = rows.View,
            Digest = rows.Digest,
            TracksHistory = true,
            MaxQueryTime = wait,
            Cancellation = request.Cancellation,
        });

    private RpcResult<KvListingRows>? Apply(KvListing listing, KvListingRows rows, in RpcResult<KvListChanges> reply)
    {
        if (reply.Error is { } error)
        {
            if (!RpcErrors.IsUnknownMethod(error)) return RpcResult<KvListingRows>.Fail(error);
            listings.Suspend(listing.Key.Datacenter);
        }

        // The position of a server that is behind may come from a discarded history, so the rows are not kept either.
        KvListingRows? next = reply is { Error: null, Value.Behind: false } ? rows.Apply(reply.Value) : null;
        listings.Store(listing, next);
        if (next is null) return null;
        return RpcResult<KvListingRows>.Ok(next, reply.Meta with { Index = next.ListIndex, Origin = ResultOrigin.Held });
    }

    private void DeductWait(KeyRequest request, long start)
    {
        TimeSpan left = LocalWait.Get(request) - time.GetElapsedTime(start);
        request.MaxQueryTime = left > QueryRequest.NoWait ? left : QueryRequest.NoWait;
    }
}
