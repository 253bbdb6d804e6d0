using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Streaming.Wire;
using Consul.Fast.Net.Http2;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Subscriptions;

/// <summary>Handles the only gRPC method, <c>Subscribe</c>, which streams a service's events until either side ends the call.</summary>
/// <param name="awaitState">Waits until the state can be served, or returns an error explaining why it cannot.</param>
internal sealed class GrpcCalls(
    StateStore store, string datacenter, Func<CancellationToken, ValueTask<string?>> awaitState, DatacenterSubscriptions others,
    ITokenResolver tokens, TokenGuard guard, IMetrics metrics, ILogger logger) : IHttp2Service
{
    private const string Service = "subscribe.StateChangeSubscription";

    /// <summary>The size limit of a request, which holds only a few names and a token.</summary>
    private const int RequestBytesMax = 64 * 1024;

    /// <summary>The maximum length of the status message in the trailers.</summary>
    private const int MessageMax = 4096;

    private static readonly GrpcStatus Reset = new(
        GrpcCode.Aborted, "subscription closed by server, client must reset state and resubscribe");

    private readonly EventPublisher _events = new(store, logger);
    private readonly OpenCount _streams = new(metrics, "grpc.server.streams", "grpc.server.stream.count");

    /// <summary>The number of services that have subscribers.</summary>
    public int Services => _events.Services;

    public OpenCount Connections { get; } = new(metrics, "grpc.server.connections", "grpc.server.connection.count");

    public ReadOnlyMemory<byte> ResponseHead { get; } = HeaderEncoder.Answer(new HeaderField("content-type", "application/grpc"));

    public bool IsEnough(ReadOnlySpan<byte> body) => GrpcFrame.Look(body, RequestBytesMax, out _) != GrpcFrameStatus.Incomplete;

    public async Task AnswerAsync(Http2Stream stream)
    {
        metrics.IncrCounter("grpc.server.request.count");
        _streams.Opened();
        GrpcStatus status;
        try
        {
            status = await StatusOfAsync(stream);
        }
        catch (Exception exception) when (CloseReason.IsLoss(exception))
        {
            status = new GrpcStatus(GrpcCode.Unavailable, exception.Message);
        }
        catch (Exception exception)
        {
            SubscriptionLog.Failed(logger, exception);
            status = new GrpcStatus(GrpcCode.Internal, exception.Message);
        }

        // Escape and truncate the message, because it may echo the caller's input.
        string message = GrpcStatus.Escape(status.Message);
        if (message.Length > MessageMax) message = message[..MessageMax];
        stream.End(HeaderEncoder.Encode(
            new HeaderField(GrpcStatus.CodeTrailer, ((int)status.Code).ToString()), new HeaderField(GrpcStatus.MessageTrailer, message)));
        _streams.Closed();
    }

    /// <summary>Streams the events, and returns the call's final status.</summary>
    private async ValueTask<GrpcStatus> StatusOfAsync(Http2Stream stream)
    {
        if (MethodFault(stream.Path) is { } unknown) return new GrpcStatus(GrpcCode.Unimplemented, unknown);
        if (Read(stream.Body, out GrpcStatus fault) is not { } request) return fault;
        if (request.Datacenter.Length > 0 && request.Datacenter != datacenter)
            return await others.PassAsync(request.Datacenter, await FrameForOthersAsync(request, stream.Body), stream, stream.Gone);
        if (FaultOf(request) is { } refused) return refused;
        if (await awaitState(stream.Gone) is { } unready) return new GrpcStatus(GrpcCode.Unavailable, unready);
        ResolvedToken caller = await tokens.ResolveAsync(request.Token);
        if (caller.Error is { } unresolved) return new GrpcStatus(GrpcCode.Unknown, unresolved);
        using EventSubscription subscription = _events.Subscribe(request.Topic, request.Key, request.Index);
        await using CancellationTokenRegistration end =
            stream.Gone.UnsafeRegister(static state => ((EventSubscription)state!).End(), subscription);
        if (tokens.IsEnabled) await SendGuardedAsync(subscription, request.Token, caller, stream);
        else await SendAsync(subscription, request.Token, caller, stream);
        return Reset;
    }

    private async ValueTask SendGuardedAsync(EventSubscription subscription, string secret, ResolvedToken caller, Http2Stream output)
    {
        using var stop = new CancellationTokenSource();
        Task watching = guard.WatchAsync(secret, caller, subscription, stop.Token);
        try
        {
            await SendAsync(subscription, secret, caller, output);
        }
        finally
        {
            await stop.CancelAsync();
            await watching;
        }
    }

    /// <summary>Returns the request frame for another datacenter, with a local token stripped.</summary>
    private async ValueTask<byte[]> FrameForOthersAsync(SubscribeRequest request, ReadOnlyMemory<byte> frame) =>
        (await tokens.ResolveAsync(request.Token)).Token is { Local: true }
            ? GrpcFrame.Encode(new ProtobufWriter(), request with { Token = "" }, SubscribeRequest.Write) : frame.ToArray();

    private static string? MethodFault(string path)
    {
        int end = path.LastIndexOf('/');
        if (end <= 0) return $"malformed method name: \"{path}\"";
        (string service, string method) = (path[1..end], path[(end + 1)..]);
        if (service != Service) return $"unknown service {service}";
        return method == "Subscribe" ? null : $"unknown method {method} for service {service}";
    }

    private static GrpcStatus? FaultOf(SubscribeRequest request)
    {
        if (request.PeerName.Length > 0) return new GrpcStatus(GrpcCode.InvalidArgument, "cluster peering is not supported");
        if (request.IsWildcard) return new GrpcStatus(GrpcCode.InvalidArgument, "subscriptions to all services are not supported");
        if (request.Key.Length == 0) return new GrpcStatus(GrpcCode.InvalidArgument, "Key is required");
        return request.Topic switch
        {
            SubscriptionTopic.ServiceHealth or SubscriptionTopic.ServiceHealthConnect => null,
            SubscriptionTopic topic => new GrpcStatus(GrpcCode.Unknown, $"unknown topic {topic}"),
        };
    }

    /// <summary>Decodes the request. On failure, returns null and sets the error status.</summary>
    private static SubscribeRequest? Read(ReadOnlyMemory<byte> body, out GrpcStatus fault)
    {
        GrpcFrameStatus found = GrpcFrame.Look(body.Span, RequestBytesMax, out uint length);
        SubscribeRequest? request =
            found == GrpcFrameStatus.Message ? SubscribeRequest.Read(body.Span.Slice(GrpcFrame.HeaderBytes, (int)length)) : null;
        fault = found switch
        {
            GrpcFrameStatus.Message => new(GrpcCode.Internal, "grpc: failed to unmarshal the received message unexpected EOF"),
            GrpcFrameStatus.Compressed => new(GrpcCode.Internal, "grpc: compressed flag set with identity or empty encoding"),
            GrpcFrameStatus.TooLong =>
                new(GrpcCode.ResourceExhausted, $"grpc: received message larger than max ({length} vs. {RequestBytesMax})"),
            _ => new(GrpcCode.Internal, "unexpected EOF"),
        };
        return request;
    }

    /// <summary>Sends events until the subscription ends.</summary>
    private async ValueTask SendAsync(EventSubscription subscription, string secret, ResolvedToken caller, Http2Stream output)
    {
        do
        {
            while (subscription.Take() is { } told)
            {
                // The guard runs concurrently and does not detect token expiry, so the token is also checked before every delivery.
                if (!await guard.IsUnchangedAsync(secret, caller)) return;
                byte[] messages = EventAuthorization.Shown(caller.Authorizer, told);
                if (messages.Length > 0 && !await output.WriteAsync(messages)) return;
            }
        }
        while (await subscription.WaitAsync());
    }
}
