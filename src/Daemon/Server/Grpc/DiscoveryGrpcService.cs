using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server.Dataplanes;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Net.Http2;

namespace Consul.Fast.Daemon.Server.Grpc;

/// <summary>The public methods with which tools that run without an agent find the servers and their features. Thread safe.</summary>
internal sealed class DiscoveryGrpcService(IServerContext server, ReadyServers servers, GrpcCallers callers, RequestLimiter requests)
{
    /// <summary>Every feature except FIPS.</summary>
    private static readonly DataplaneFeatures s_features = new([new(1, true), new(2, true), new(3, true), new(4, false)]);

    private readonly SharedPoll<DiscoveredServer> _lanServers = CreatePoll(server, servers, wan: false);
    private readonly SharedPoll<DiscoveredServer> _wanServers = CreatePoll(server, servers, wan: true);

    public void AddTo(GrpcRouter router) => router
        .Add("/hashicorp.consul.dataplane.DataplaneService/GetSupportedDataplaneFeatures", (stream, _) => GetFeaturesAsync(stream))
        .Add("/hashicorp.consul.serverdiscovery.ServerDiscoveryService/WatchServers", WatchServersRequestProtobuf.Read, WatchServersAsync);

    private async ValueTask<GrpcStatus> GetFeaturesAsync(Http2Stream stream)
    {
        if (requests.Admit(RequestClass.Read, stream.Path) is { } exceeded) return GrpcErrors.ToStatus(exceeded);
        return await callers.CheckAsync(stream) ?? await GrpcRouter.ReplyAsync(stream, s_features, DataplaneFeaturesProtobuf.Write);
    }

    /// <summary>Sends the servers as soon as any are ready, and again after each change, until the token becomes invalid.</summary>
    private async ValueTask<GrpcStatus> WatchServersAsync(Http2Stream stream, WatchServersRequest request)
    {
        if (requests.Admit(RequestClass.Read, stream.Path) is { } exceeded) return GrpcErrors.ToStatus(exceeded);
        SharedPoll<DiscoveredServer> poll = request.Wan ? _wanServers : _lanServers;
        DiscoveredServer[] sent = [];
        return await callers.WatchAsync(stream, async wake =>
        {
            if (poll.Read() is var ready && !ready.SequenceEqual(sent))
            {
                sent = ready;

                // Clients connect to the first server, so a random order spreads them.
                await GrpcRouter.ReplyAsync(stream, new WatchServersResponse([.. ready.Shuffle()]), WatchServersResponseProtobuf.Write);
            }

            await poll.WaitAsync(sent, wake);
        });
    }

    private static SharedPoll<DiscoveredServer> CreatePoll(IServerContext server, ReadyServers servers, bool wan) => new(
        () => [.. servers.Find().Select(known => new DiscoveredServer(known.Id, GetAddress(server, known, wan), known.Build))],
        server.Time);

    private static string GetAddress(IServerContext server, ServerTags known, bool wan) =>
        wan && server.Store.Current.FindNodeByName(known.Name)?.TaggedAddresses is { } tagged
        && tagged.TryGetValue("wan", out string address)
            ? address : known.Address.Address.ToString();
}
