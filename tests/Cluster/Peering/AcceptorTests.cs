using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Consul.Fast.Cluster.Tests.Faults.Injectors;
using Consul.Fast.Net.Tests.Tls;

namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>A scripted Consul 1.16 cluster dials the agent.</summary>
public sealed class AcceptorTests
{
    private const string InvalidEstablishment = "7: invalid peering establishment secret", InvalidSecret = "invalid peering stream secret";

    [Fact]
    public Task Token_has_Consuls_fields_and_its_secret_works_once() => RunAsync(async (_, server, dialer) =>
    {
        ScriptedToken replaced = await server.GenerateTokenAsync();
        string encoded = (await server.WriteAsync("POST", "/v1/peering/token", new { PeerName = "west" }))
            .Json.GetProperty("PeeringToken").GetString()!;
        var token = ScriptedToken.Decode(encoded);
        var expected = new ScriptedToken(
            await server.ReadRootsAsync(), [server.TlsAddress], $"server.dc-east.peering.{await server.ReadTrustDomainAsync()}",
            (string)(await server.ReadPeeringAsync())["ID"]!, $"{Guid.Parse(token.EstablishmentSecret)}");
        JsonAssert.Equal(expected, JsonNode.Parse(Convert.FromBase64String(encoded)));
        Assert.Equal(replaced.PeerID, token.PeerID);
        Assert.Equal("PENDING", await server.ReadStateAsync());

        ScriptedToken[] invalid = [replaced, token with { EstablishmentSecret = "" }, token with { PeerID = $"{Guid.NewGuid()}" }];
        foreach (ScriptedToken each in invalid) Assert.Equal((InvalidEstablishment, ""), await dialer.TryExchangeAsync(each));
        Assert.NotEmpty(await dialer.ExchangeAsync(token));
        Assert.Equal((InvalidEstablishment, ""), await dialer.TryExchangeAsync(token));
    });

    [Fact]
    public Task Peering_name_needs_no_client_certificate_and_serves_nothing_else() => VirtualCluster.RunAsync(1, async cluster =>
    {
        using var ca = new TestCa();
        using X509Certificate2 certificate = ca.Server("dc-east");
        using ECDsa key = certificate.GetECDsaPrivateKey()!;
        string file = Path.Combine(cluster.Directory, "grpc");
        await File.WriteAllTextAsync($"{file}-ca.pem", ca.Pem);
        await File.WriteAllTextAsync($"{file}.pem", certificate.ExportCertificatePem());
        await File.WriteAllTextAsync($"{file}.key", key.ExportECPrivateKeyPem());
        PeeredServer server = await PeeredServer.StartAsync(cluster, "east", $$"""
            -hcl=tls { grpc { ca_file = "{{file}}-ca.pem" cert_file = "{{file}}.pem" key_file = "{{file}}.key" verify_incoming = true } }
            """);
        using ScriptedDialer dialer = server.CreateDialer();
        ScriptedToken token = await server.GenerateTokenAsync();
        await cluster.SettleAsync();

        SslStream tls = await dialer.HandshakeAsync(token);
        string identity = $"spiffe://{await server.ReadTrustDomainAsync()}/agent/server/dc/dc-east";
        Assert.Contains(identity, Encoding.Latin1.GetString(tls.RemoteCertificate!.GetRawCertData()), StringComparison.Ordinal);
        const string Method = "/hashicorp.consul.dataplane.DataplaneService/GetSupportedDataplaneFeatures";
        using var call = new OutgoingPeerCall(tls, token.ServerName, Method, PeeredServer.ManagementToken);
        Assert.StartsWith("7: ", (await call.InvokeAsync([])).Status, StringComparison.Ordinal);
        Assert.NotEmpty(await dialer.ExchangeAsync(token));

        tls = await dialer.HandshakeAsync(token with { ServerName = "server.dc-east.consul", CA = [ca.Pem] });
        Assert.Equal(certificate.RawData, tls.RemoteCertificate!.GetRawCertData());
    });

    [Fact]
    public Task Pings_get_replies() => RunAsync(async (cluster, server, dialer) =>
    {
        ScriptedToken token = await server.GenerateTokenAsync();
        await cluster.SettleAsync();
        SslStream tls = await dialer.HandshakeAsync(token);
        byte[] settings = [0, 0, 0, 4, 0, 0, 0, 0, 0], ping = [0, 0, 8, 6, 0, 0, 0, 0, 0, .. "12345678"u8];
        await tls.WriteAsync((byte[])[.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, .. settings, .. ping]);
        byte[] reply = [0, 0, 8, 6, 1, .. ping[5..]], received = new byte[1024];
        for (int length = 0; received.AsSpan().IndexOf(reply) < 0;) length += await tls.ReadAtLeastAsync(received.AsMemory(length), 1);
    });

    [Fact]
    public Task Invalid_streams_end_with_Consuls_status() => RunAsync(async (cluster, server, dialer) =>
    {
        ScriptedToken token = await server.GenerateTokenAsync();
        await cluster.SettleAsync();
        string secret = await dialer.ExchangeAsync(token);
        var open = new { Open = new { token.PeerID, StreamSecretID = secret } };
        (object[] Messages, int Code, string Text)[] cases =
        [
            ([new { Request = new { ResourceURL = PeerWire.Service } }], 3, "must be: Open"),
            ([new { Open = new { StreamSecretID = secret } }], 3, "must specify a PeerID"),
            ([new { Open = new { PeerID = $"{Guid.NewGuid()}", StreamSecretID = secret } }], 3, "unknown PeerID"),
            ([new { Open = new { token.PeerID } }], 7, InvalidSecret),
            ([new { Open = new { token.PeerID, StreamSecretID = token.EstablishmentSecret } }], 7, InvalidSecret),
            ([open, new { Request = new { ResourceURL = PeerWire.TypePrefix + "Unknown" } }], 3, "unknown resource URL"),
            ([open, new { Request = new { ResourceURL = PeerWire.Service, ResponseNonce = "00000001" } }], 3, "must not contain a nonce"),
        ];
        foreach ((object[] messages, int code, string text) in cases)
        {
            using ScriptedStream stream = (await dialer.CallAsync(token)).StartReading();
            foreach (object message in messages) stream.Send(message);
            await cluster.SettleAsync();
            stream.AssertEnded(code, text);
            Assert.Empty(stream.Responses);
            Assert.Equal(messages.Length > 1 ? "FAILING" : "PENDING", await server.ReadStateAsync());
        }
    });

    [Fact]
    public Task Stream_sends_nothing_before_a_subscription_and_starts_from_nothing() => RunAsync(async (cluster, server, dialer) =>
    {
        await server.WriteAsync("PUT", "/v1/catalog/register", new { Node = "n", Address = "10.1.0.1", Service = new { Service = "db" } });
        await server.ExportAsync("db");
        ScriptedToken token = await server.GenerateTokenAsync();
        await cluster.SettleAsync();
        string secret = await dialer.ExchangeAsync(token);
        ScriptedStream stream = await dialer.OpenAsync(token, secret);
        await cluster.SettleAsync();
        stream.AssertSubscriptions(peerId: null, PeerWire.Service, PeerWire.ServiceList, PeerWire.Bundle);
        Assert.Empty(stream.Responses);
        JsonAssert.Includes(
            new { State = "ACTIVE", Remote = new { Datacenter = "dc-west" }, PeerID = "", PeerServerAddresses = Array.Empty<string>() },
            await server.ReadPeeringAsync());

        var west = new ScriptedCa(RecordedClusters.WestTrustDomain);
        stream.Subscribe(token.PeerID);
        PushedResource[] pushed = [stream.PushBundle(west.TrustDomain, west.Pem), .. stream.PushServices("retained", "dropped")];
        await cluster.SettleAsync();
        await stream.AssertInitialStateAsync(server);
        stream.AssertAcknowledged(pushed);
        JsonAssert.Equal(new { Addresses = new[] { server.TlsAddress } }, stream.Resources[(PeerWire.Addresses, "server-addrs")]);
        JsonAssert.Equal(new[] { west.Pem }, (await server.ReadPeeringAsync())["PeerCAPems"]);

        stream.Dispose();
        await cluster.SettleAsync();
        Assert.Equal("FAILING", await server.ReadStateAsync());
        Assert.NotEmpty(await server.ReadImportedAsync("dropped"));
        stream = await ConnectAsync(cluster, dialer, token, secret);
        stream.AssertWellFormed();
        await stream.AssertInitialStateAsync(server);
        Assert.NotNull(stream.Resources[(PeerWire.Service, "db")]["Nodes"]);
        stream.PushServices("retained");
        await cluster.SettleAsync();
        Assert.Empty(await server.ReadImportedAsync("dropped"));

        await server.RestartAsync();
        Assert.Equal(["retained-0"], await server.ReadImportedAsync("retained"));
        await ConnectAsync(cluster, dialer, token, secret);
    });

    [Fact]
    public Task Old_secret_and_old_root_work_during_a_rotation() => RunConnectedAsync(async (cluster, server, dialer, peering) =>
    {
        (ScriptedToken token, string secret, ScriptedStream stream) = peering;
        string pending = await dialer.ExchangeAsync(await server.GenerateTokenAsync());
        PushedResource[] pushed = stream.PushServices("web");
        await cluster.SettleAsync();
        stream.AssertAcknowledged(pushed);
        foreach (string valid in (string[])[secret, pending])
        {
            stream.Dispose();
            await cluster.SettleAsync();
            stream = await ConnectAsync(cluster, dialer, token, valid);
        }

        await AssertRejectedAsync(cluster, await dialer.OpenAsync(token, secret), 7, InvalidSecret);

        await server.RotateCaAsync();
        await cluster.Delay(TimeSpan.FromSeconds(35));
        Assert.Equal(2, (await server.ReadRootsAsync()).Length);
        await stream.AssertInitialStateAsync(server);
        await dialer.HandshakeAsync(token with { CA = await server.ReadRootsAsync(isOnlyActive: true) });
        await dialer.HandshakeAsync(token);
    });

    [Fact]
    public Task Either_side_can_delete_the_peering() => RunConnectedAsync(async (cluster, server, dialer, peering) =>
    {
        (ScriptedToken token, string secret, ScriptedStream stream) = peering;
        stream.Send(new { Terminated = new { } });
        stream.Call.CloseSend();
        await cluster.SettleAsync();
        Assert.Equal("TERMINATED", await server.ReadStateAsync());
        Assert.Empty(await server.ReadImportedAsync("web"));
        await AssertRejectedAsync(cluster, await dialer.OpenAsync(token, secret), 10, "peering is marked as deleted");
        await server.WriteAsync("DELETE", "/v1/peering/west");
        await cluster.SettleAsync();
        Assert.Empty((await server.ReadAsync("/v1/peerings")).AsArray());

        (token, secret, stream) = await PeerAsync(cluster, server, dialer);
        await server.WriteAsync("DELETE", "/v1/peering/west");
        await cluster.SettleAsync();
        Assert.Single(stream.Find("Terminated"));
        stream.Call.CloseSend();
        await cluster.SettleAsync();
        (await server.Api.Get("/v1/peering/west")).Expect(404);
        Assert.Empty(await server.ReadImportedAsync("web"));
        await AssertRejectedAsync(cluster, await dialer.OpenAsync(token, secret), 3, "unknown PeerID");
    });

    [Fact]
    public Task Stream_without_heartbeats_fails_after_two_minutes() => RunConnectedAsync(async (cluster, server, _, peering) =>
    {
        ScriptedStream stream = peering.Stream;
        stream.StopHeartbeats();
        for (int i = 0; i < 11; i++)
        {
            stream.PushServices("web");
            await cluster.Delay(TimeSpan.FromSeconds(10));
        }

        Assert.Null(stream.Status);
        await cluster.Delay(TimeSpan.FromSeconds(15));
        Assert.Matches("^[1-9][0-9]?: ", stream.Status);
        Assert.Equal("FAILING", await server.ReadStateAsync());
        Assert.NotEmpty(await server.ReadImportedAsync("web"));
    });

    /// <summary>Consul reads nothing while its own send is blocked, so two of its clusters deadlock when both export much.</summary>
    [Fact]
    public Task Agent_keeps_reading_while_its_sends_are_blocked() => RunAsync(async (cluster, server, dialer) =>
    {
        Dictionary<string, string> meta = Enumerable.Range(0, 60).ToDictionary(static i => $"k{i}", static _ => new string('x', 500));
        string[] names = [.. Enumerable.Range(0, 100).Select(static i => $"service-{i}")];
        foreach (string name in names)
            await server.WriteAsync(
                "PUT", "/v1/catalog/register", new { Node = "n", Address = "10.1.0.1", Service = new { Service = name, Meta = meta } });
        await server.ExportAsync("*");
        ScriptedToken token = await server.GenerateTokenAsync();
        await cluster.SettleAsync();
        ScriptedStream stream = await dialer.OpenAsync(token, await dialer.ExchangeAsync(token), reads: false);
        stream.Subscribe(token.PeerID);
        await cluster.SettleAsync();

        PushedResource[] pushed =
        [
            stream.PushList(names),
            .. names.Select(name => stream.Push(PeerWire.Service, name, ScriptedStream.CreateInstances(name, 1, meta))),
        ];
        await cluster.UntilAsync(async () => (await server.ReadImportedAsync(names[^1])).Length > 0, "the last import");
        Assert.Equal(0, stream.Call.Unsent);

        stream.StartReading();
        await cluster.SettleAsync();
        stream.AssertAcknowledged(pushed);
        Assert.Empty(names.Except(stream.Resources.Keys.Select(static key => key.Id)));
    });

    [Fact]
    public Task Dialer_reaches_the_leader_through_any_server_and_after_a_failover() => VirtualCluster.RunAsync(1, async cluster =>
    {
        PeeredServer[] servers = await PeeredServer.StartAsync(cluster, "east", [cluster.Add("s1"), cluster.Add("s2"), cluster.Add("s3")]);
        PeeredServer leader = await FindLeaderAsync(servers[0]), follower = servers.First(server => server != leader);
        using ScriptedDialer dialer = leader.CreateDialer();
        ScriptedToken token = await follower.GenerateTokenAsync();
        Assert.Equal(servers.Select(static server => server.TlsAddress), token.ServerAddresses.Order(StringComparer.Ordinal));
        await cluster.SettleAsync();
        foreach (PeeredServer server in servers) await dialer.HandshakeAsync(At(server));
        string secret = await dialer.ExchangeAsync(At(follower));
        await AssertRejectedAsync(
            cluster, await dialer.OpenAsync(At(follower), secret), 9, "cannot establish a peering stream on a follower node");

        ScriptedStream stream = await ConnectAsync(cluster, dialer, At(leader), secret);
        ScriptedStream second = await dialer.OpenAsync(At(leader), secret);
        await cluster.UntilAsync(() => Task.FromResult(second.Status is not null), "the rejection of the second stream");
        second.AssertEnded(2, "there is an active stream");
        PushedResource[] pushed = stream.PushServices("web");
        await cluster.SettleAsync();
        stream.AssertAcknowledged(pushed);
        Assert.Equal(
            servers.Select(static server => server.TlsAddress),
            stream.Resources[(PeerWire.Addresses, "server-addrs")]["Addresses"]!.AsArray()
                .Select(static a => $"{a}").Order(StringComparer.Ordinal));
        Assert.Equal("ACTIVE", await follower.ReadStateAsync());
        Assert.Single((await follower.ReadAsync("/v1/health/service/web?peer=west&stale")).AsArray());

        PeeredServer next = leader;
        await PauseAgent.PauseAsync(
            leader.Agent, () => cluster.UntilAsync(async () => (next = await FindLeaderAsync(follower)) != leader, "another leader"));
        await cluster.Delay(TimeSpan.FromSeconds(5));
        stream.AssertEnded(9, "");
        await ConnectAsync(cluster, dialer, At(next), secret);
        Assert.Equal(["web-0"], await next.ReadImportedAsync("web"));
        Assert.Equal("ACTIVE", await next.ReadStateAsync());

        ScriptedToken At(PeeredServer server) => token with { ServerAddresses = [server.TlsAddress] };

        async Task<PeeredServer> FindLeaderAsync(PeeredServer via)
        {
            ClusterAgent agent = await cluster.FindLeaderAsync(via.Agent);
            return servers.Single(server => server.Agent == agent);
        }
    });

    [Theory]
    [InlineData(true, 1.5)]
    [InlineData(false, 2.5)]
    public Task Stopping_leader_waits_until_the_dialer_has_its_status(bool disconnects, double seconds) => VirtualCluster.RunAsync(1, async cluster =>
    {
        PeeredServer[] servers = await PeeredServer.StartAsync(cluster, "east", [cluster.Add("s1"), cluster.Add("s2"), cluster.Add("s3")]);
        ClusterAgent agent = await cluster.AgreeOnLeaderAsync(3);
        PeeredServer leader = servers.Single(server => server.Agent == agent);
        using ScriptedDialer dialer = leader.CreateDialer();
        ScriptedToken token = await leader.GenerateTokenAsync() with { ServerAddresses = [leader.TlsAddress] };
        await cluster.SettleAsync();
        ScriptedStream stream = await dialer.OpenAsync(token, await dialer.ExchangeAsync(token), reads: false);
        await cluster.SettleAsync();

        TimeSpan start = cluster.Elapsed;
        Task drain = agent.DrainAsync();
        await cluster.Delay(TimeSpan.FromSeconds(1));
        Assert.False(drain.IsCompleted);
        stream.StartReading();
        await cluster.UntilAsync(() => Task.FromResult(stream.Status is not null), "the status");
        stream.AssertEnded(9, "");

        if (disconnects) dialer.Dispose();
        await drain;
        Assert.InRange((cluster.Elapsed - start).TotalSeconds, 1, seconds);
    });

    private static Task RunAsync(Func<VirtualCluster, PeeredServer, ScriptedDialer, Task> test) =>
        VirtualCluster.RunAsync(1, async cluster =>
        {
            PeeredServer server = await PeeredServer.StartAsync(cluster, "east");
            using ScriptedDialer dialer = server.CreateDialer();
            await test(cluster, server, dialer);
        });

    private static Task RunConnectedAsync(Func<VirtualCluster, PeeredServer, ScriptedDialer, DialedPeering, Task> test) =>
        RunAsync(async (cluster, server, dialer) => await test(cluster, server, dialer, await PeerAsync(cluster, server, dialer)));

    /// <summary>Establishes a peering over which the agent imports <c>web</c>.</summary>
    private static async Task<DialedPeering> PeerAsync(VirtualCluster cluster, PeeredServer server, ScriptedDialer dialer)
    {
        ScriptedToken token = await server.GenerateTokenAsync();
        await cluster.SettleAsync();
        string secret = await dialer.ExchangeAsync(token);
        ScriptedStream stream = await ConnectAsync(cluster, dialer, token, secret);
        stream.PushServices("web");
        await cluster.SettleAsync();
        Assert.Equal(["web-0"], await server.ReadImportedAsync("web"));
        return new DialedPeering(token, secret, stream);
    }

    private static async Task<ScriptedStream> ConnectAsync(
        VirtualCluster cluster, ScriptedDialer dialer, ScriptedToken token, string secret)
    {
        ScriptedStream stream = await dialer.OpenAsync(token, secret);
        stream.Subscribe(token.PeerID);
        await cluster.SettleAsync();
        Assert.Null(stream.Status);
        Assert.NotEmpty(stream.Responses);
        return stream;
    }

    private static async Task AssertRejectedAsync(VirtualCluster cluster, ScriptedStream stream, int code, string text)
    {
        await cluster.SettleAsync();
        stream.AssertEnded(code, text);
        Assert.Empty(stream.Responses);
    }

    private sealed record DialedPeering(ScriptedToken Token, string Secret, ScriptedStream Stream);
}
