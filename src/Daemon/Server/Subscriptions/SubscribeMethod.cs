using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Daemon.Server.Grpc;
using Consul.Fast.Net.Http2;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Subscriptions;

/// <summary>Handles the gRPC method <c>Subscribe</c>, which streams a service's events until either side ends the call.</summary>
/// <param name="awaitState">Waits until the state can be served, or returns an error explaining why it cannot.</param>
/// <param name="requests">Null if requests are never limited.</param>
internal sealed class SubscribeMethod(
    StateStore store, string datacenter, Func<CancellationToken, ValueTask<string?>> awaitState, DatacenterSubscriptions others,
    ITokenResolver tokens, TokenGuard guard, RequestLimiter? requests, ILogger logger)
{
    public const string Path = "/subscribe.StateChangeSubscription/Subscribe";

    private static readonly GrpcStatus Reset = new(
        GrpcCode.Aborted, "subscription closed by server, client must reset state and resubscribe");

    private readonly EventPublisher _events = new(store, logger) { HidesCredentials = tokens.IsEnabled };

    /// <summary>The number of services that have subscribers.</summary>
    public int Services => _events.Services;

    /// <inheritdoc cref="EventPublisher.Subscribers"/>
    public int Subscribers => _events.Subscribers;

    /// <summary>Streams the events, and returns the call's final status.</summary>
    public async ValueTask<GrpcStatus> CallAsync(Http2Stream stream, ReadOnlyMemory<byte> message)
    {
        if (SubscribeRequest.Read(message.Span) is not { } request) return GrpcStatus.Undecodable;
        if (requests?.Admit(RequestClass.Read, Path) is { } exceeded) return GrpcErrors.ToStatus(exceeded);
        if (request.Datacenter.Length > 0 && request.Datacenter != datacenter)
            return await others.PassAsync(request.Datacenter, await FrameForOthersAsync(request, stream.Body), stream, stream.Aborted);
        if (FindError(request) is { } rejected) return rejected;
        if (await awaitState(stream.Aborted) is { } unready) return new GrpcStatus(GrpcCode.Unavailable, unready);
        ResolvedToken caller = (await tokens.ResolveAsync(request.Token)).ForCatalog(request.PeerName);
        if (caller.Error is { } unresolved) return new GrpcStatus(GrpcCode.Unknown, unresolved);
        using EventSubscription subscription = _events.Subscribe(request.Topic, request.Key, request.Index, request.PeerName);
        await using CancellationTokenRegistration end =
            stream.Aborted.UnsafeRegister(static state => ((EventSubscription)state!).End(), subscription);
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

    private static GrpcStatus? FindError(SubscribeRequest request)
    {
        if (request.IsWildcard) return new GrpcStatus(GrpcCode.InvalidArgument, "subscriptions to all services are not supported");
        if (request.Key.Length == 0) return new GrpcStatus(GrpcCode.InvalidArgument, "Key is required");
        return request.Topic switch
        {
            SubscriptionTopic.ServiceHealth or SubscriptionTopic.ServiceHealthConnect => null,
            SubscriptionTopic topic => new GrpcStatus(GrpcCode.Unknown, $"unknown topic {topic}"),
        };
    }

    /// <summary>Sends events until the subscription ends.</summary>
    private async ValueTask SendAsync(EventSubscription subscription, string secret, ResolvedToken caller, Http2Stream output)
    {
        do
        {
            while (subscription.Take() is { } reported)
            {
                // The guard runs concurrently and does not detect token expiry, so the token is also checked before every delivery.
                if (!await guard.IsUnchangedAsync(secret, caller)) return;
                byte[] messages = EventAuthorization.Shown(caller.Authorizer, reported);
                if (messages.Length > 0 && !await output.WriteAsync(messages)) return;
            }
        }
        while (await subscription.WaitAsync());
    }
}
