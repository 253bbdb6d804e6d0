using System.Net.Http.Headers;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Outbound;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Cli.Connect.Proxy;

/// <summary>Proxies inbound connections from services that present a valid mesh certificate and are allowed by intentions.</summary>
internal sealed class InboundProxy(ConsulClient client, MeshIdentity identity, string service, ProxyInbound inbound, ILogger logger)
{
    public async Task ServeAsync(Socket socket, CancellationToken cancellation)
    {
        using (socket)
        {
            var peer = new MeshPeer(expected: null);
            await using var secure = new SslStream(new NetworkStream(socket));
            try
            {
                using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
                limit.CancelAfter(inbound.HandshakeTimeout);
                // TCP health checks connect and close without sending data.
                if (await socket.ReceiveAsync(new byte[1], SocketFlags.Peek, limit.Token) == 0) return;
                await secure.AuthenticateAsServerAsync(identity.ForServer(peer), limit.Token);
                if (!await IsAllowedAsync(peer, limit.Token)) return;
                using var deadline = new Deadline(inbound.ConnectTimeout, cancellation).Within(inbound.ConnectTimeout);
                using Socket target = await Dialer.ConnectAsync(inbound.Target.Host, inbound.Target.Port, deadline);
                target.NoDelay = true;
                await using var plain = new NetworkStream(target);
                await Splice.RunAsync(new(plain, target), new(secure, socket), cancellation);
            }
            catch (Exception ex) when (ex is AuthenticationException or IOException or SocketException or OperationCanceledException)
            {
                if (!cancellation.IsCancellationRequested) ProxyLog.InboundFailed(logger, peer.Failure ?? ex.GetBaseException().Message);
            }
        }
    }

    private async Task<bool> IsAllowedAsync(MeshPeer peer, CancellationToken cancellation)
    {
        byte[] body = JsonBytes.Encode(writer => RecordJson.Write(writer, new AuthorizationQuestion(service, peer.Uri, peer.SerialNumber)));
        var content = new ByteArrayContent(body) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };
        Reply reply = await client.SendAsync(HttpMethod.Post, "/v1/agent/connect/authorize", query: null, content, cancellation);
        if (!reply.TryRead(Verdict.Create, out Verdict? verdict, out string error))
        {
            ProxyLog.NotAuthorized(logger, service, error);
            return false;
        }

        if (!verdict.IsAllowed) ProxyLog.Denied(logger, service, peer.Uri, verdict.Reason);
        return verdict.IsAllowed;
    }

    private sealed record Verdict(bool IsAllowed, string Reason)
    {
        public static Verdict Create(JsonElement response) => new(response.Flag("Authorized"), response.Text("Reason"));
    }
}
