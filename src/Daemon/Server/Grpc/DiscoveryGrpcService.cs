using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Daemon.Streaming.Wire;
using Consul.Fast.Net.Http2;

namespace Consul.Fast.Daemon.Server.Grpc;

/// <summary>The public methods with which tools that run without an agent find the servers and their features. Thread safe.</summary>
internal sealed class DiscoveryGrpcService(IServerContext server, ServerLookup servers, RequestLimiter requests)
{
    /// <summary>How often a stream checks the servers and its token.</summary>
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromSeconds(1);

    /// <summary>Only watching servers works. The other features belong to Envoy's data plane.</summary>
    private static readonly DataplaneFeatures s_features = new([new(1, true), new(2, false), new(3, false), new(4, false)]);

    public void AddTo(GrpcRouter router) => router
        .Add("/hashicorp.consul.dataplane.DataplaneService/GetSupportedDataplaneFeatures", (stream, _) => GetFeaturesAsync(stream))
        .Add("/hashicorp.consul.serverdiscovery.ServerDiscoveryService/WatchServers", WatchServersRequestProtobuf.Read, WatchServersAsync);

    private async ValueTask<GrpcStatus> GetFeaturesAsync(Http2Stream stream)
    {
        if (requests.Admit(RequestClass.Read, stream.Path) is { } exceeded) return GrpcErrors.ToStatus(exceeded);
        return await CheckCallerAsync(stream) ?? await GrpcRouter.ReplyAsync(stream, s_features, DataplaneFeaturesProtobuf.Write);
    }

    /// <summary>Sends the servers as soon as any are ready, and again after each change, until the token becomes invalid.</summary>
    private async ValueTask<GrpcStatus> WatchServersAsync(Http2Stream stream, WatchServersRequest request)
    {
        if (requests.Admit(RequestClass.Read, stream.Path) is { } exceeded) return GrpcErrors.ToStatus(exceeded);
        DiscoveredServer[] sent = [];
        while (!stream.Aborted.IsCancellationRequested)
        {
            if (await CheckCallerAsync(stream) is { } rejected) return rejected;
            DiscoveredServer[] ready = FindReadyServers(request.Wan);
            if (!ready.SequenceEqual(sent))
            {
                sent = [.. ready];

                // Clients connect to the first server, so a random order spreads them.
                Random.Shared.Shuffle(ready);
                await GrpcRouter.ReplyAsync(stream, new WatchServersResponse(ready), WatchServersResponseProtobuf.Write);
            }

            await Task.Delay(s_pollInterval, server.Time, stream.Aborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return new GrpcStatus(GrpcCode.Canceled, RpcErrors.Canceled);
    }

    /// <summary>Returns the voters that are alive in the LAN pool. Only the leader has autopilot's view of their health.</summary>
    private DiscoveredServer[] FindReadyServers(bool wan) =>
    [
        .. from voter in server.Consensus.Configuration.Configuration.Servers
           let known = servers.ById(voter.Id)
           where voter.Suffrage == Suffrage.Voter && known is not null && !servers.HasFailed(known)
           select new DiscoveredServer(voter.Id, GetAddress(known, wan), known.Build),
    ];

    private string GetAddress(ServerTags known, bool wan) =>
        wan && server.Store.Current.FindNode(known.Name)?.TaggedAddresses is { } tagged && tagged.TryGetValue("wan", out string address)
            ? address : known.Address.Address.ToString();

    /// <summary>Requires any valid token except the anonymous one. Returns null if the caller may proceed.</summary>
    private async ValueTask<GrpcStatus?> CheckCallerAsync(Http2Stream stream)
    {
        if (server.FenceReason is { } fenced) return new GrpcStatus(GrpcCode.Unavailable, fenced);
        ResolvedToken caller = await server.Tokens.ResolveAsync(stream.FindHeader(GrpcRouter.TokenHeader));
        if (caller.Error is { } error) return GrpcErrors.ToStatus(error, GrpcCode.Unauthenticated);
        return caller.IsAnonymous
            ? new GrpcStatus(GrpcCode.Unauthenticated, $"this method needs an ACL token in the metadata field {GrpcRouter.TokenHeader}")
            : null;
    }
}
