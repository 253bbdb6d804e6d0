using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Daemon.Pki.Mesh;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Cli.Connect.Proxy;

/// <summary>Proxies the local service's connections to an upstream. Each connection goes to a randomly chosen healthy instance.</summary>
internal sealed class OutboundProxy(ConsulClient client, MeshIdentity identity, UpstreamPlan upstream, ILogger logger)
{
    public async Task ServeAsync(Socket socket, CancellationToken cancellation)
    {
        using (socket)
        {
            MeshPeer? peer = null;
            try
            {
                using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
                limit.CancelAfter(upstream.ConnectTimeout);
                await identity.Ready.WaitAsync(limit.Token);
                Instance instance = await FindAsync(limit.Token);
                peer = new MeshPeer(instance.Id);
                using Socket target = await Dialer.ConnectAsync(instance.Address.Host, instance.Address.Port, limit.Token);
                target.NoDelay = true;
                await using var secure = new SslStream(new NetworkStream(target));
                await secure.AuthenticateAsClientAsync(identity.ForClient(peer), limit.Token);
                await using var plain = new NetworkStream(socket);
                await Splice.RunAsync(new(plain, socket), new(secure, target), cancellation);
            }
            catch (Exception ex) when (ex is AuthenticationException or IOException or SocketException or OperationCanceledException)
            {
                if (!cancellation.IsCancellationRequested)
                    ProxyLog.OutboundFailed(logger, upstream.ToString(), peer?.Failure ?? ex.GetBaseException().Message);
            }
        }
    }

    private async Task<Instance> FindAsync(CancellationToken cancellation)
    {
        QueryText query = new QueryText().AddIf(upstream.Datacenter.Length > 0, "dc", upstream.Datacenter);
        string name = QueryText.EscapePath(upstream.Name);
        Reply reply = upstream.IsQuery
            ? await client.GetAsync($"/v1/query/{name}/execute", query.Add("connect", "true"), cancellation)
            : await client.GetAsync($"/v1/health/connect/{name}", query.Add("passing", "1").Add("stale"), cancellation);
        if (!reply.TryRead(GetInstances, out Instance[]? all, out string error)) throw new IOException(error);
        return all.Length > 0 ? all[Random.Shared.Next(all.Length)] : throw new IOException("no healthy instances found");
    }

    private Instance[] GetInstances(JsonElement response) =>
        [.. (upstream.IsQuery ? response.Items("Nodes") : response.Items()).Select(Instance.Create)];

    private sealed record Instance(ProxyAddress Address, SpiffeService Id)
    {
        public static Instance Create(JsonElement entry)
        {
            JsonElement node = entry.Field("Node");
            JsonElement service = entry.Field("Service");
            string host = service.Text("Address") is { Length: > 0 } own ? own : node.Text("Address");
            bool isNative = service.Field("Connect").Flag("Native");
            string name = isNative ? service.Text("Service") : service.Field("Proxy").Text("DestinationServiceName");
            return new Instance(new ProxyAddress(host, (int)service.Number("Port")), new SpiffeService("", node.Text("Datacenter"), name));
        }
    }
}
