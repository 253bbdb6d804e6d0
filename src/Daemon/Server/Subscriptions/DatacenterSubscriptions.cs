using System.Buffers;
using Consul.Fast.Daemon.Datacenters;
using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Net.Http2;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Server.Subscriptions;

/// <summary>
/// Forwards subscriptions to a server in another datacenter, and relays its events unchanged. If that server is lost, the subscriber
/// receives an error and resubscribes. Thread safe.
/// </summary>
internal sealed class DatacenterSubscriptions : IDisposable
{
    private const int ReadBytes = 16 * 1024;

    private static readonly HttpRequestOptionsKey<string> s_datacenter = new("datacenter");

    private readonly IDatacenterRoutes _routes;
    private readonly TcpDialer _dialer;
    private readonly HttpMessageInvoker _client;

    public DatacenterSubscriptions(IDatacenterRoutes routes, TcpDialer dialer)
    {
        _routes = routes;
        _dialer = dialer;
        _client = SubscriptionClient.Create(ConnectAsync);
    }

    /// <summary>Relays a subscription until it ends.</summary>
    /// <param name="frame">The original request frame.</param>
    /// <param name="aborted">Cancelled when the subscriber disconnects.</param>
    public async ValueTask<GrpcStatus> PassAsync(string datacenter, byte[] frame, Http2Stream output, CancellationToken aborted)
    {
        if (_routes.Next(datacenter).Error is { } unreachable) return new GrpcStatus(GrpcCode.Unavailable, unreachable);
        try
        {
            using HttpRequestMessage request = SubscriptionCall.Request(datacenter, frame);
            request.Options.Set(s_datacenter, datacenter);
            using HttpResponseMessage response = await _client.SendAsync(request, aborted);
            await CopyAsync(await response.Content.ReadAsStreamAsync(aborted), output, aborted);
            return SubscriptionCall.GetStatus(response);
        }
        catch (Exception exception) when (exception is HttpRequestException or IOException)
        {
            return new GrpcStatus(GrpcCode.Unavailable, exception.GetBaseException().Message);
        }
        catch (OperationCanceledException) when (aborted.IsCancellationRequested)
        {
            return new GrpcStatus(GrpcCode.Canceled, "the subscriber disconnected");
        }
    }

    public void Dispose() => _client.Dispose();

    private static async ValueTask CopyAsync(Stream events, Http2Stream output, CancellationToken aborted)
    {
        while (true)
        {
            // Wait with a zero-byte read, so that an idle subscription holds no buffer.
            int read = await events.ReadAsync(Memory<byte>.Empty, aborted);
            using IMemoryOwner<byte> buffer = MemoryPool<byte>.Shared.Rent(ReadBytes);
            read += await events.ReadAsync(buffer.Memory, aborted);
            if (read == 0 || !await output.WriteAsync(buffer.Memory[..read])) return;
        }
    }

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        if (!context.InitialRequestMessage.Options.TryGetValue(s_datacenter, out string? datacenter))
            throw new InvalidOperationException("the subscription specifies no datacenter");
        for (int tried = 1; ; tried++)
        {
            RouteChoice choice = _routes.Next(datacenter);
            if (choice.Server is not { } server) throw new HttpRequestException(choice.Error);
            DialResult dialed = await _dialer.DialAsync(server.EndPoint, datacenter, ProtocolMode.Grpc, cancellation);
            if (dialed.Connection is { } connection)
                return new ServerStream(connection, onRejected: () => _routes.NotifyFailed(server), onClosed: static () => { });
            _routes.NotifyFailed(server);
            if (tried >= choice.Servers) throw new HttpRequestException(dialed.Error);
        }
    }
}
