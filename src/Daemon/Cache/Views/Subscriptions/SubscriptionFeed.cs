using System.Buffers;
using System.IO.Pipelines;
using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cache.Views.Subscriptions;

/// <summary>Updates views through streaming subscriptions, with one stream per view on a shared server connection.</summary>
/// <param name="queries">The fallback when no server supports streaming.</param>
internal sealed class SubscriptionFeed(ServerStreams servers, IViewFeed queries) : IViewFeed
{
    /// <summary>Larger than any single service change; the servers split larger lists into several messages.</summary>
    private const int LongestMessage = 64 * 1024 * 1024;

    /// <summary>A placeholder: the connection goes to a server regardless of this host name.</summary>
    private const string Host = "server";

    public RpcServerAddress? Server => servers.AreWithoutStreams ? null : servers.Current.Server;

    public async Task<FeedEnd> FollowAsync(ServiceView view, CancellationToken cancellation)
    {
        if (servers.AreWithoutStreams) return await queries.FollowAsync(view, cancellation);
        if (servers.AreUnknown) return FeedEnd.Lost(RpcErrors.NoServers);
        ServerStreams.Route route = servers.Current;
        int rejections = route.Rejections;
        servers.NoteRequest();
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, route.Leaving);
        try
        {
            GrpcStatus status = await SubscribeAsync(route.Client, view, either.Token);
            return GetEnd(status);
        }
        catch (Exception exception) when (exception is HttpRequestException or IOException or OperationCanceledException)
        {
            if (either.IsCancellationRequested || route.Rejections != rejections) return FeedEnd.Moved;
            return FeedEnd.Lost(new GrpcStatus(GrpcCode.Unavailable, ServerStreams.Route.Describe(exception)).ToString());
        }
    }

    public ValueTask<RpcResult<IReadOnlyList<CheckServiceNode>>> ReadFromLeaderAsync(ViewKey key, CancellationToken cancellation) =>
        queries.ReadFromLeaderAsync(key, cancellation);

    private static FeedEnd GetEnd(in GrpcStatus status) => status.Code switch
    {
        GrpcCode.Aborted => new FeedEnd(FeedEndKind.Reset, status.ToString()),
        _ => FeedEnd.Create(status.ToString()),
    };

    private static HttpRequestMessage RequestFor(ServiceView view)
    {
        ViewKey key = view.Key;
        var subscription = new SubscribeRequest(key.Topic, key.Service, key.Token, view.Begin(), key.Datacenter) { PeerName = key.Peer };
        HttpRequestMessage request = SubscriptionCall.Request(
            Host, GrpcFrame.Encode(new ProtobufWriter(), subscription, SubscribeRequest.Write));
        request.Headers.Host = $"server.{key.Datacenter}";
        return request;
    }

    /// <summary>Subscribes and applies events until the stream ends.</summary>
    private static async Task<GrpcStatus> SubscribeAsync(HttpMessageInvoker client, ServiceView view, CancellationToken cancellation)
    {
        using HttpRequestMessage request = RequestFor(view);
        // The response arrives only with the first event, which can take arbitrarily long.
        using HttpResponseMessage response = await client.SendAsync(request, cancellation);
        PipeReader reader = PipeReader.Create(await response.Content.ReadAsStreamAsync(cancellation));
        try
        {
            while (true)
            {
                ReadResult read = await reader.ReadAsync(cancellation);
                ReadOnlySequence<byte> rest = read.Buffer;
                if (ApplyAll(view, ref rest) is { } error) return error;
                reader.AdvanceTo(rest.Start, rest.End);
                if (read.IsCompleted) return SubscriptionCall.GetStatus(response);
            }
        }
        finally
        {
            await reader.CompleteAsync();
        }
    }

    /// <summary>Applies all complete messages. An invalid event aborts the stream and resets the view, just like an ACL change.</summary>
    private static GrpcStatus? ApplyAll(ServiceView view, ref ReadOnlySequence<byte> input)
    {
        while (true)
        {
            GrpcFrameStatus found = GrpcFrame.TryRead(ref input, LongestMessage, out ReadOnlySequence<byte> message, out uint length);
            if (found == GrpcFrameStatus.Incomplete) return null;
            if (found != GrpcFrameStatus.Message) return new GrpcStatus(GrpcCode.Internal, $"received a {found} message of {length} bytes");
            SubscriptionEvent? next = EventCodec.Read(message.IsSingleSegment ? message.FirstSpan : message.ToArray());
            if (view.Key.Peer.Length > 0 && next is not null && !IsFrom(next, view.Key.Peer))
                return new GrpcStatus(GrpcCode.Aborted, PeerLookups.IgnoredByServer);
            if (next is null || !view.Apply(next)) return new GrpcStatus(GrpcCode.Aborted, "received an event that cannot be applied");
        }
    }

    /// <summary>Consul 1.10 ignores a subscription's peer, and sends the events of the local service.</summary>
    private static bool IsFrom(SubscriptionEvent update, string peer) =>
        PeerLookups.IsFrom(update.Instance, peer) && update.Events.All(each => PeerLookups.IsFrom(each.Instance, peer));
}
