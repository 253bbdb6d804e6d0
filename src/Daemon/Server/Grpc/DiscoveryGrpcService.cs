using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server.Dataplanes;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Net.Http2;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Daemon.Server.Grpc;

/// <summary>The public methods with which tools that run without an agent find the servers and their features. Thread safe.</summary>
internal sealed class DiscoveryGrpcService(IServerContext server, ReadyServers servers, RequestLimiter requests)
{
    /// <summary>Every feature except FIPS.</summary>
    private static readonly DataplaneFeatures s_features = new([new(1, true), new(2, true), new(3, true), new(4, false)]);

    public void AddTo(GrpcRouter router) => router
        .Add("/hashicorp.consul.dataplane.DataplaneService/GetSupportedDataplaneFeatures", (stream, _) => GetFeaturesAsync(stream))
        .Add("/hashicorp.consul.serverdiscovery.ServerDiscoveryService/WatchServers", WatchServersRequestProtobuf.Read, WatchServersAsync);

    private async ValueTask<GrpcStatus> GetFeaturesAsync(Http2Stream stream)
    {
        if (requests.Admit(RequestClass.Read, stream.Path) is { } exceeded) return GrpcErrors.ToStatus(exceeded);
        return await GrpcCallers.CheckAsync(server, stream)
            ?? await GrpcRouter.ReplyAsync(stream, s_features, DataplaneFeaturesProtobuf.Write);
    }

    /// <summary>Sends the servers as soon as any are ready, and again after each change, until the token becomes invalid.</summary>
    private async ValueTask<GrpcStatus> WatchServersAsync(Http2Stream stream, WatchServersRequest request)
    {
        if (requests.Admit(RequestClass.Read, stream.Path) is { } exceeded) return GrpcErrors.ToStatus(exceeded);
        DiscoveredServer[] sent = [];
        while (!stream.Aborted.IsCancellationRequested)
        {
            if (await GrpcCallers.CheckAsync(server, stream) is { } rejected) return rejected;
            DiscoveredServer[] ready = FindReadyServers(request.Wan);
            if (!ready.SequenceEqual(sent))
            {
                sent = [.. ready];

                // Clients connect to the first server, so a random order spreads them.
                Random.Shared.Shuffle(ready);
                await GrpcRouter.ReplyAsync(stream, new WatchServersResponse(ready), WatchServersResponseProtobuf.Write);
            }

            await server.Time.SleepAsync(GrpcCallers.CheckInterval, stream.Aborted);
        }

        return new GrpcStatus(GrpcCode.Canceled, RpcErrors.Canceled);
    }

    private DiscoveredServer[] FindReadyServers(bool wan) =>
        [.. servers.Find().Select(known => new DiscoveredServer(known.Id, GetAddress(known, wan), known.Build))];

    private string GetAddress(ServerTags known, bool wan) =>
        wan && server.Store.Current.FindNodeByName(known.Name)?.TaggedAddresses is { } tagged
        && tagged.TryGetValue("wan", out string address)
            ? address : known.Address.Address.ToString();
}
