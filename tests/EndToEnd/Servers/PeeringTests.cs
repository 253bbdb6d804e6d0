using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Peers clusters that have TLS, gossip encryption and default-deny ACLs.</summary>
public sealed class PeeringTests
{
    private const string Manager = ClosedCluster.Manager;

    [Fact]
    public async Task Two_clusters_share_services_through_client_agents_and_recover_from_kills()
    {
        using SecuredPeer east = new("east"), west = new("west");
        await Task.WhenAll(east.StartAsync(), west.StartAsync());
        CommandResult generated = default!;
        await Until.True(
            async () => (generated = await east.RunAsync("peering", "generate-token", "-name=west")).Exit == 0,
            () => $"a token: {generated.Error}\n{east.Server.Output.Text}\n{east.Client.Output.Text}");
        string token = generated.Out.Trim();
        await EstablishAsync(words => west.RunAsync(words), token);
        foreach ((SecuredPeer exporter, SecuredPeer importer) in new[] { (east, west), (west, east) })
        {
            await exporter.RegisterAsync("private", "192.0.2.9");
            await exporter.RegisterAsync("web", "192.0.2.1");
            Assert.Equal(0, (await exporter.RunAsync("services", "export", "-name=web", $"-consumer-peers={importer.Name}")).Exit);
            await importer.UntilResolvesAsync($"web.service.{exporter.Name}.peer.consul", "192.0.2.1");
            await importer.UntilResolvesAsync($"private.service.{exporter.Name}.peer.consul", null);
            Assert.Equal("[]", (await importer.Client.Api.Get($"/v1/health/service/web?peer={exporter.Name}&token=anonymous")).Text.Trim());
        }

        (await east.Client.Api.Put($"/v1/agent/check/fail/service:web?{Manager}")).Expect(200);
        await west.UntilResolvesAsync("web.service.east.peer.consul", null);
        await west.UntilResolvesAsync("web.service.consul", "192.0.2.1");
        (await east.Client.Api.Put($"/v1/agent/check/pass/service:web?{Manager}")).Expect(200);

        // The dialer is killed first, and then the acceptor. Each catches up with a change that it has missed.
        foreach ((SecuredPeer killed, SecuredPeer other) in new[] { (west, east), (east, west) })
        {
            await killed.Server.KillAsync();
            await other.RegisterAsync("web", "192.0.2.2");
            await Until.True(async () => await other.ReadStateAsync(killed.Name) == "FAILING");
            await killed.Server.RestartAsync();
            await killed.UntilResolvesAsync($"web.service.{other.Name}.peer.consul", "192.0.2.2");
            await Until.True(async () => await other.ReadStateAsync(killed.Name) == "ACTIVE");
        }

        Assert.Equal(0, (await east.RunAsync("peering", "delete", "-name=west")).Exit);
        await Until.True(async () => await west.ReadStateAsync("east") == "TERMINATED");
        await west.UntilResolvesAsync("web.service.east.peer.consul", null);
        await east.UntilResolvesAsync("web.service.west.peer.consul", null);
        string logs = east.Server.Output.Text + east.Client.Output.Text + west.Server.Output.Text + west.Client.Output.Text;
        Assert.DoesNotContain(ScriptedToken.Decode(token).EstablishmentSecret, logs, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Peer_of_a_restored_Consul_cluster_reconnects_without_a_new_token()
    {
        int port = Ports.Free();
        using Agent server = await Agent.StartAsync(
            new AgentOptions { NodeName = "restored", Flags = ["-datacenter=dc-east", "-api-version=1.21", $"-grpc-tls-port={port}"] });
        CommandResult restore = await server.Run("snapshot", "restore", RecordedClusters.GetPath("snapshot-east.snap"));
        Assert.True(restore.Exit == 0, restore.Error);
        Assert.Contains("peering resume", restore.Error, StringComparison.Ordinal);
        Assert.Equal(0, (await server.Run("peering", "resume", "-name=west")).Exit);
        JsonElement roots = (await server.Api.Get("/v1/connect/ca/roots")).Expect(200).Json;
        Assert.Equal(RecordedClusters.EastTrustDomain, roots.GetProperty("TrustDomain").GetString());
        string root = roots.GetProperty("Roots").EnumerateArray().Single().GetProperty("RootCert").GetString()!;
        await server.KillAsync();
        await server.RestartAsync();

        var token = new ScriptedToken([root], [$"127.0.0.1:{port}"], RecordedClusters.EastServerName, RecordedClusters.PeeringId, "");
        using var dialer = new ScriptedDialer(ConnectAsync, TimeProvider.System);
        ScriptedStream? stream = null;
        await Until.True(async () => (stream = await TryOpenAsync(dialer, token)) is not null, () => $"a stream\n{server.Output.Text}");
        stream!.PushServices("imported");
        await Until.True(() => stream.Resources.GetValueOrDefault((PeerWire.Service, "web"))?["Nodes"] is not null);
        await Until.True(async () => (await server.Api.Get("/v1/health/service/imported?peer=west")).Json.GetArrayLength() == 1);
        Assert.Equal("ACTIVE", (await server.Api.Get("/v1/peering/west")).Json.GetProperty("State").GetString());
    }

    /// <summary>Only the proxy knows the acceptor's name.</summary>
    [Fact]
    public async Task Peer_is_dialed_through_HTTPS_PROXY()
    {
        using var proxy = new TcpListener(IPAddress.Loopback, 0);
        proxy.Start();
        int port = Ports.Free();
        using Agent east = await Agent.StartAsync(new AgentOptions { Flags = ["-api-version=1.21", $"-grpc-tls-port={port}"] });
        using Agent west = await Agent.StartAsync(new AgentOptions
        {
            Flags = ["-api-version=1.21", $"-grpc-tls-port={Ports.Free()}"],
            Environment = { ["HTTPS_PROXY"] = $"http://{proxy.LocalEndpoint}", ["NO_PROXY"] = "none.invalid" },
        });
        CommandResult token = default!;
        await Until.True(async () =>
            (token = await east.Run("peering", "generate-token", "-name=west", "-server-external-addresses=east.invalid:8503")).Exit == 0);
        using var stop = new CancellationTokenSource();
        Task serving = ServeAsync();

        await EstablishAsync(words => west.Run(words), token.Out.Trim());

        await Until.True(async () => (await west.Api.Get("/v1/peering/east")).Json.GetProperty("State").GetString() == "ACTIVE");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => serving);

        async Task ServeAsync()
        {
            while (true) _ = TunnelAsync(await proxy.AcceptTcpClientAsync(stop.Token));
        }

        async Task TunnelAsync(TcpClient client)
        {
            await using Stream near = client.GetStream(), far = await ConnectAsync(new IPEndPoint(IPAddress.Loopback, port));
            using var reader = new StreamReader(near);
            if (await reader.ReadLineAsync() != "CONNECT east.invalid:8503 HTTP/1.1") return;
            while (await reader.ReadLineAsync() is [_, ..]) continue;
            await near.WriteAsync("HTTP/1.1 200 OK\r\n\r\n"u8.ToArray());
            await Task.WhenAny(near.CopyToAsync(far), far.CopyToAsync(near));
        }
    }

    /// <summary>Retries only while the acceptor is unavailable, as it is until it has its first certificate.</summary>
    private static async Task EstablishAsync(Func<string[], Task<CommandResult>> run, string token)
    {
        CommandResult result = default!;
        await Until.True(
            async () => !(result = await run(["peering", "establish", "-name=east", $"-peering-token={token}"])).Error
                .Contains("response code: 503", StringComparison.Ordinal),
            () => $"the acceptor: {result.Error}");
        Assert.True(result.Exit == 0, result.Error);
    }

    private static async Task<Stream> ConnectAsync(IPEndPoint address)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(address);
        return new NetworkStream(socket, ownsSocket: true);
    }

    /// <summary>Returns null while the server has no peering certificate, or is not ready to lead.</summary>
    private static async Task<ScriptedStream?> TryOpenAsync(ScriptedDialer dialer, ScriptedToken token)
    {
        try
        {
            ScriptedStream stream = await dialer.OpenAsync(token, RecordedClusters.StreamSecret);
            stream.Subscribe(token.PeerID);
            await Until.True(() => stream.Status is not null || stream.Responses.Length > 0);
            return stream.Status is null ? stream : null;
        }
        catch (Exception ex) when (ex is IOException or AuthenticationException)
        {
            return null;
        }
    }

    /// <summary>A server and a client agent. All requests go through the client.</summary>
    private sealed class SecuredPeer(string name) : IDisposable
    {
        private readonly ClosedCluster _files = new();

        public string Name => name;

        public Agent Server { get; private set; } = null!;

        public Agent Client { get; private set; } = null!;

        public async Task StartAsync()
        {
            string[] common = ["-api-version=1.21", $$"""-hcl=acl { tokens { agent = "{{Manager[6..]}}" dns = "{{Manager[6..]}}" } }"""];
            Server = await Agent.StartAsync(new AgentOptions
            {
                Flags = [_files.ServerFlag, .. common, $"-grpc-tls-port={Ports.Free()}", "-hcl=auto_encrypt { allow_tls = true }"],
            });
            Client = ClosedCluster.Launch(
                "c1",
                [
                    _files.TrustFlag, .. common, $"-encrypt={ClosedCluster.GossipKey}", $"-retry-join={Server.LanAddress}",
                    "-retry-interval=1s", $"-server-port={Server.ServerPort}",
                    "-hcl=auto_encrypt { tls = true } acl { enabled = true default_policy = \"deny\" }",
                ]);
            await ClosedCluster.WritesAsync(Client.Api, Client.Output);
        }

        public Task<CommandResult> RunAsync(params string[] words) => Client.Run([.. words, $"-{Manager}"]);

        public async Task RegisterAsync(string service, string address) => (await Client.Api.Put(
            $"/v1/agent/service/register?{Manager}",
            $$"""{"Name":"{{service}}","Address":"{{address}}","Port":80,"Check":{"TTL":"1h","Status":"passing"} }""")).Expect(200);

        public async Task<string?> ReadStateAsync(string peer) =>
            await Client.Api.Get($"/v1/peering/{peer}?{Manager}") is { Status: 200 } response
                ? response.Json.GetProperty("State").GetString() : null;

        /// <param name="address">Null if the name must not exist.</param>
        public Task UntilResolvesAsync(string question, string? address) => Until.True(
            async () => await DnsClient.QueryAsync(Client.DnsPort, question, "A") is var response
                && (address is null ? response.Code == "NXDOMAIN" : response.Answers.SequenceEqual([$"{question}. 0 IN A {address}"])),
            () => $"{question} to resolve to {address ?? "nothing"} in {name}\n{Server.Output.Text}",
            2 * Until.Deadline);

        public void Dispose()
        {
            Client?.Dispose();
            Server?.Dispose();
            _files.Dispose();
        }
    }
}
