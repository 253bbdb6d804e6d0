using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Xds.Ads;
using Consul.Fast.Daemon.Xds.Watches;
using Consul.Fast.Daemon.Xds.Watches.Core;

namespace Consul.Fast.Daemon.Xds.Proxyless;

/// <summary>Serves <c>StreamAggregatedResources</c>, the state-of-the-world protocol, to gRPC clients. Thread safe.</summary>
/// <param name="defaultToken">Returns the agent's default token, for clients that send none.</param>
internal sealed class ProxylessService(MeshWatcher watcher, Func<string> defaultToken, TimeProvider time)
{
    public async Task RunAsync(AdsStream stream)
    {
        WatchedSubscription Subscribe(ResourceType type) => new(type, watcher, stream.Wake);
        WatchedSubscription assignments = Subscribe(ResourceType.Endpoints), routes = Subscribe(ResourceType.Route);

        // Routes come last, because they depend on the assignments that have been sent.
        WatchedSubscription[] subscriptions = [Subscribe(ResourceType.Cluster), assignments, Subscribe(ResourceType.Listener), routes];
        using var rollouts = new RouteRollouts(routes.State, assignments.State, time, stream.Wake);
        MeshWatch<ResolvedToken>? permissions = null;
        try
        {
            string? token = null;
            while (await stream.WaitAsync())
            {
                bool hasRequests = ReadRequests(stream, subscriptions);
                if (token is null && !hasRequests) continue;

                // The watches belong to one token, so the client must reconnect after the agent's default token has been replaced.
                token ??= SelectToken(stream);
                if (token != SelectToken(stream)) throw new AdsException(GrpcCode.Unavailable, "the token of the stream has changed");
                ResolvedToken caller = await stream.AuthorizeAsync(token);

                // Wakes the loop when the token is deleted, which then ends the stream.
                permissions ??= watcher.Watch(new PermissionsQuery(), token, stream.Wake);
                foreach (WatchedSubscription subscription in subscriptions)
                {
                    subscription.UpdateWatches(token, caller);
                    DiscoveryResponse? response = subscription == routes
                        ? rollouts.TakeResponse(routes.Read) : subscription.State.TakeResponse(subscription.Read);
                    if (response is not null) await stream.WriteAsync(response);
                }
            }
        }
        finally
        {
            permissions?.Dispose();
            foreach (WatchedSubscription subscription in subscriptions) subscription.Dispose();
        }
    }

    /// <returns>Whether there was a request.</returns>
    private static bool ReadRequests(AdsStream stream, WatchedSubscription[] subscriptions)
    {
        bool hasRequests = false;
        while (stream.ReadDiscoveryRequest() is { } request)
        {
            if (stream.Node?.Envoy is not null)
                throw new AdsException(GrpcCode.Unimplemented, "Envoy must use the delta protocol; set api_type to DELTA_GRPC");
            Array.Find(subscriptions, subscription => subscription.Type == request.Type)?.ReplaceNames(request);
            hasRequests = true;
        }

        return hasRequests;
    }

    private string SelectToken(AdsStream stream) =>
        stream.Node is { Token.Length: > 0 } node ? node.Token : stream.HeaderToken is { Length: > 0 } header ? header : defaultToken();
}
