using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cache.Views;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Rpc;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Cache;

public sealed class QueryFeedTests
{
    /// <summary>A cancelled query returns the last result immediately, so a feed that queried again would spin forever.</summary>
    [Fact]
    public async Task Cancelled_feed_stops_querying()
    {
        int calls = 0;
        RpcServices services = new MethodTable().Serve(HealthMethods.ServiceNodes, RespondAsync).AsServices();
        using var views = new ServiceViews(new QueryFeed(services, TimeProvider.System), DeliveryAuthorizer.Open, Caches.Contacts(), "dc1", TimeProvider.System, NullLogger.Instance);
        using var stop = new CancellationTokenSource();
        var view = new ServiceView(views, ViewKey.Create(new ServiceSpecificRequest { ServiceName = "web" }, "dc1"));
        Task<FeedEnd> following = views.Feed.FollowAsync(view, stop.Token);
        Assert.False(following.IsCompleted);
        await stop.CancelAsync();
        Assert.Equal(FeedEndKind.Moved, (await following.WaitAsync(TimeSpan.FromSeconds(60))).Kind);
        Assert.Equal(2, calls);

        async ValueTask<RpcResult<IReadOnlyList<CheckServiceNode>>> RespondAsync(ServiceSpecificRequest request)
        {
            calls++;
            if (request.MinQueryIndex > 0)
                await Task.Delay(Timeout.Infinite, request.Cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return RpcResult<IReadOnlyList<CheckServiceNode>>.Ok([], new QueryMeta(7, TimeSpan.Zero, knownLeader: true));
        }
    }
}
