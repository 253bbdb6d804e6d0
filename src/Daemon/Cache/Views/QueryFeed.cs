using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cache.Views;

/// <summary>
/// Feeds views with blocking queries. Used on servers, which serve the queries from local state without encoding, and when no server
/// supports streaming.
/// </summary>
internal sealed class QueryFeed(RpcServices services, TimeProvider time) : IViewFeed
{
    /// <summary>The maximum wait time of each blocking query.</summary>
    private static readonly TimeSpan BlockingTime = TimeSpan.FromMinutes(10);

    /// <summary>Returns true when this fallback should end, so that streaming can be retried.</summary>
    public Func<bool> IsOver { get; init; } = static () => false;

    public async Task<FeedEnd> FollowAsync(ServiceView view, CancellationToken cancellation)
    {
        var loop = new QueryLoop(ServiceView.Retries, time, cancellation);
        bool isDenied = false;
        while (await loop.NextAsync())
        {
            // A denied query cannot block, so it is polled only while a request waits. The next request gets a new view.
            if (isDenied && !view.HasWaiters)
            {
                view.End();
                break;
            }

            RpcResult<IReadOnlyList<CheckServiceNode>> found = await services.CallAsync(
                HealthMethods.ServiceNodes, RequestFor(view.Key, loop.Index, cancellation));
            if (found.Error is { } error) return FeedEnd.Create(error);
            // A cancelled blocking query returns immediately and without an error.
            if (cancellation.IsCancellationRequested) break;
            // A snapshot restore can change the instances without changing the index.
            view.Replace(found.Meta.Index, found.Value);
            if (IsOver()) break;
            isDenied = found.Meta.Index == 0;
            if (isDenied) loop.Throttle();
            else loop.Pace(hasChanged: found.Meta.Index != loop.Index);
            loop.Index = found.Meta.Index;
        }

        return FeedEnd.Moved;
    }

    public ValueTask<RpcResult<IReadOnlyList<CheckServiceNode>>> ReadFromLeaderAsync(ViewKey key, CancellationToken cancellation)
    {
        ServiceSpecificRequest request = RequestFor(key, index: 0, cancellation);
        request.AllowStale = false;
        return services.CallAsync(HealthMethods.ServiceNodes, request);
    }

    private static ServiceSpecificRequest RequestFor(in ViewKey key, ulong index, CancellationToken cancellation) => new()
    {
        ServiceName = key.Service,
        Connect = key.Topic == SubscriptionTopic.ServiceHealthConnect,
        PeerName = key.Peer,
        Datacenter = key.Datacenter,
        Token = key.Token,
        AllowStale = true,
        MinQueryIndex = index,
        MaxQueryTime = BlockingTime,
        Cancellation = cancellation,
    };
}
