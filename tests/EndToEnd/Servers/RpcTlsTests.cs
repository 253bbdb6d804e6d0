using System.Net;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Consul.Fast.Net.Rpc;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;
using Consul.Fast.Tests.Harness;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests TLS on a running agent's RPC port, including certificate reloads.</summary>
[Trait("Platform", "uses sockets")]
public sealed class RpcTlsTests : IDisposable
{
    private const byte TlsInsecure = 7;

    private static readonly RpcMethodCall<RpcNothing, RpcNothing> s_ping = new("Status.Ping", RpcCodecs.WriteNothing, RpcCodecs.ReadNothing);

    private readonly string _folder = Leftovers.NewFolder("certificates");
    private readonly TestCa _ca = new();
    private readonly TestCa _stranger = new("Other CA");
    private readonly X509Certificate2 _server;
    private readonly X509Certificate2 _client;

    public RpcTlsTests()
    {
        _server = _ca.Server();
        _client = _ca.Client();
        Write("ca.pem", _ca.Pem);
        WritePair(_server);
    }

    public void Dispose()
    {
        _server.Dispose();
        _client.Dispose();
        _ca.Dispose();
        _stranger.Dispose();
    }

    [Fact]
    public async Task Verify_incoming_accepts_RPCs_only_over_tls()
    {
        using Agent agent = await StartAsync();
        foreach (byte mode in (byte[])[0, 1, 2, 4, 5, 6, 8])
        {
            await using RpcPeer clear = await RpcPeer.ConnectAsync(agent.ServerPort, mode);
            await clear.ExpectSilentEndAsync();
        }

        await Until.True(() => agent.Output.Contains("plaintext connection, but incoming connections require TLS"), "the log line");
        foreach (bool multiplexed in (bool[])[true, false])
        {
            await using RpcPeer peer = await RpcPeer.ConnectAsync(agent.ServerPort, RpcBytes.Tls);
            Assert.Equal(_server.Thumbprint, (await peer.UpgradeAsync(_client)).Thumbprint);
            await peer.SendAsync([multiplexed ? RpcBytes.Multiplexed : RpcBytes.Plain]);
            for (int i = 0; i < 3; i++) await peer.PingAsync(multiplexed);

            await using RpcPeer native = await RpcPeer.ConnectAsync(agent.ServerPort);
            await native.UpgradeAsync(_client, multiplexed ? "consul/rpc-multi" : "consul/rpc-single");
            await native.PingAsync(multiplexed);
        }
    }

    [Theory]
    [InlineData(0x03)]
    [InlineData(0x07)]
    [InlineData(0x02)]
    [InlineData(0x06)]
    [InlineData(0x08)]
    [InlineData(0x16)]
    public async Task Unsupported_mode_inside_tls_closes_the_connection(byte inner)
    {
        using Agent agent = await StartAsync();
        await using RpcPeer peer = await RpcPeer.ConnectAsync(agent.ServerPort, RpcBytes.Tls);
        await peer.UpgradeAsync(_client);
        await peer.SendAsync([inner]);
        await peer.ExpectSilentEndAsync();
    }

    [Fact]
    public async Task Peer_without_a_trusted_certificate_is_rejected()
    {
        using Agent agent = await StartAsync();
        using X509Certificate2 foreign = _stranger.Client();
        foreach (X509Certificate2? certificate in (X509Certificate2?[])[null, foreign])
        {
            foreach (byte[] first in (byte[][])[[RpcBytes.Tls], []])
            {
                await using RpcPeer peer = await RpcPeer.ConnectAsync(agent.ServerPort, first);
                await Assert.ThrowsAnyAsync<Exception>(async () =>
                {
                    await peer.UpgradeAsync(certificate, first.Length == 0 ? "consul/rpc-multi" : null);
                    if (first.Length > 0) await peer.SendAsync([RpcBytes.Multiplexed]);
                    await peer.PingAsync();
                });
            }
        }

        await Until.True(() => agent.Output.Contains("tls: client didn't provide a certificate"), "the reason in the log");
        await Until.True(() => agent.Output.Contains("x509: certificate signed by unknown authority"), "the reason in the log");

    }

    [Fact]
    public async Task Peer_without_a_certificate_gets_only_the_insecure_endpoints()
    {
        using Agent agent = await StartAsync();
        await using RpcPeer sign = await RpcPeer.ConnectAsync(agent.ServerPort, TlsInsecure);
        await sign.UpgradeAsync(certificate: null);
        await sign.SendAsync(RpcBytes.Call("AutoEncrypt.Sign", [0x80]));
        await sign.ExpectTextAsync("Connect must be enabled in order to use this endpoint");

        await using RpcPeer ping = await RpcPeer.ConnectAsync(agent.ServerPort, TlsInsecure);
        await ping.UpgradeAsync(certificate: null);
        await ping.SendAsync(RpcBytes.Ping);
        await ping.ExpectTextAsync("rpc: can't find service Status.Ping");
    }

    [Fact]
    public async Task Without_verify_incoming_both_tls_and_plaintext_work()
    {
        using Agent agent = await StartAsync(("verify_incoming", false));
        await using RpcPeer clear = await RpcPeer.ConnectAsync(agent.ServerPort, RpcBytes.Multiplexed);
        await clear.PingAsync();
        await using RpcPeer inside = await RpcPeer.ConnectAsync(agent.ServerPort, RpcBytes.Tls);
        await inside.UpgradeAsync(certificate: null);
        await inside.SendAsync([RpcBytes.Multiplexed]);
        await inside.PingAsync();
    }

    [Fact]
    public async Task Stalled_handshake_times_out()
    {
        using Agent agent = await StartAsync(("limits", new JsonObject { ["rpc_handshake_timeout"] = "2s" }));
        foreach (byte mode in (byte[])[RpcBytes.Tls, TlsInsecure])
        {
            await using RpcPeer peer = await RpcPeer.ConnectAsync(agent.ServerPort, mode);
            Assert.True(await peer.EndsAsync());
        }

        await using RpcPeer silent = await RpcPeer.ConnectAsync(agent.ServerPort, RpcBytes.Tls);
        await silent.UpgradeAsync(_client);
        Assert.True(await silent.EndsAsync());
    }

    [Fact]
    public async Task Reload_applies_valid_certificates_to_new_connections_and_rejects_invalid_ones()
    {
        using Agent agent = await StartAsync();
        await using RpcPeer old = await RpcPeer.ConnectAsync(agent.ServerPort, RpcBytes.Tls);
        await old.UpgradeAsync(_client);
        await old.SendAsync([RpcBytes.Multiplexed]);
        await old.PingAsync();

        using X509Certificate2 next = _ca.Server();
        WritePair(next);
        agent.Send(Signal.Hangup);
        await Until.True(async () => await ShownAsync(agent) == next.Thumbprint, "the new certificate");
        await old.PingAsync();

        Write("cert.pem", "nonsense");
        agent.Send(Signal.Hangup);
        const string reason = "Reload config failed: error=\"Failed reloading tls configuration: "
            + "Failed to load cert/key pair: tls: failed to find any PEM data in certificate input (correct cert_file)\"";
        await Until.True(() => agent.Output.Contains(reason), "the reason in the log");
        Assert.Equal(next.Thumbprint, await ShownAsync(agent));
        await old.PingAsync();

        // Switch to a new CA. Existing connections with a certificate from the old CA stay open, but new ones are rejected.
        Write("ca.pem", _stranger.Pem);
        using X509Certificate2 other = _stranger.Server();
        WritePair(other);
        agent.Send(Signal.Hangup);
        using X509Certificate2 otherClient = _stranger.Client();
        await Until.True(async () => await ShownAsync(agent) == other.Thumbprint, "the certificate of the new authority");
        await old.PingAsync();
        await using RpcPeer late = await RpcPeer.ConnectAsync(agent.ServerPort, RpcBytes.Tls);
        await Assert.ThrowsAnyAsync<Exception>(async () =>
        {
            await late.UpgradeAsync(_client);
            await late.SendAsync([RpcBytes.Multiplexed]);
            await late.PingAsync();
        });
        await using RpcPeer fresh = await RpcPeer.ConnectAsync(agent.ServerPort, RpcBytes.Tls);
        await fresh.UpgradeAsync(otherClient);
        await fresh.SendAsync([RpcBytes.Multiplexed]);
        await fresh.PingAsync();
    }

    [Fact]
    public async Task Reload_can_enable_verify_incoming()
    {
        using Agent agent = await StartAsync(("verify_incoming", false));
        await using RpcPeer clear = await RpcPeer.ConnectAsync(agent.ServerPort, RpcBytes.Multiplexed);
        await clear.PingAsync();
        File.WriteAllText(agent.ConfigFile, Config(("verify_incoming", true)));
        agent.Send(Signal.Hangup);
        await Until.True(
            async () =>
            {
                await using RpcPeer late = await RpcPeer.ConnectAsync(agent.ServerPort, RpcBytes.Gossip);
                await late.EndsAsync();
                return agent.Output.Contains("plaintext connection, but incoming connections require TLS");
            },
            "a refusal in the clear");
        await clear.PingAsync();
    }

    [Fact]
    public async Task Dialer_verifies_the_server_hostname()
    {
        using Agent server = await StartAsync();
        Assert.Null(await CallAsync(server, "dc1"));
        Assert.Equal(
            "rpc error getting client: failed to get conn: "
            + "x509: certificate is valid for server.dc1.consul, localhost, not server.dc2.consul",
            await CallAsync(server, "dc2"));

        // A client agent's certificate is not accepted as a server certificate.
        WritePair(_client);
        using Agent impostor = await StartAsync();
        Assert.Equal(
            "rpc error getting client: failed to get conn: "
            + "x509: certificate is valid for client.dc1.consul, not server.dc1.consul",
            await CallAsync(impostor, "dc1"));
    }

    [Theory]
    [InlineData("verify_outgoing", "true", "ca_file", "VerifyOutgoing set, and no CA certificate provided! (set ca_file or ca_path)")]
    [InlineData("verify_incoming", "true", "ca_file", "VerifyIncoming set but no CA certificates were provided (set ca_file or ca_path)")]
    [InlineData("verify_incoming", "true", "cert_file", "VerifyIncoming requires either a Cert and Key pair in the configuration file, "
        + "or auto_encrypt/auto_config be enabled (set cert_file and key_file)")]
    [InlineData("ca_file", "\"/none/ca.pem\"", "", "Error loading from /none/ca.pem: open /none/ca.pem: no such file or directory (correct ca_file)")]
    [InlineData("cert_file", "\"/none/c.pem\"", "", "Failed to load cert/key pair: open /none/c.pem: no such file or directory (correct cert_file)")]
    [InlineData("tls_min_version", "\"tls14\"", "", "TLSMinVersion: value tls14 not supported, please specify one of [tls10, tls11, tls12, tls13]")]
    public async Task Start_with_unusable_settings_says_why(string key, string value, string without, string expected)
    {
        JsonObject config = JsonNode.Parse(Config())!.AsObject();
        config[key] = JsonNode.Parse(value);
        if (without.Length > 0) config.Remove(without);
        using Agent agent = Agent.Launch(new AgentOptions { Config = config.ToJsonString() });
        Assert.Equal(1, await agent.WaitForExit());
        Assert.EndsWith($"==> {expected}\n", agent.Output.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Start_with_a_mismatched_key_says_why()
    {
        Write("key.pem", GetKey(_client));
        using Agent agent = Agent.Launch(new AgentOptions { Config = Config() });
        Assert.Equal(1, await agent.WaitForExit());
        Assert.EndsWith(
            "==> Failed to load cert/key pair: tls: private key does not match public key "
            + "(cert_file and key_file belong to different certificates)\n",
            agent.Output.Errors, StringComparison.Ordinal);
    }

    private Task<Agent> StartAsync(params (string Key, JsonNode Value)[] changes) =>
        Agent.StartAsync(new AgentOptions { Config = Config(changes) });

    /// <summary>Returns a configuration with <c>verify_incoming</c> and this test's certificate files.</summary>
    private string Config(params (string Key, JsonNode Value)[] changes)
    {
        var config = new JsonObject
        {
            ["ca_file"] = GetPath("ca.pem"),
            ["cert_file"] = GetPath("cert.pem"),
            ["key_file"] = GetPath("key.pem"),
            ["verify_incoming"] = true,
        };
        foreach ((string key, JsonNode value) in changes) config[key] = value;
        return config.ToJsonString();
    }

    /// <summary>Returns the thumbprint of the certificate presented on a new connection, or null if the handshake fails.</summary>
    private async Task<string?> ShownAsync(Agent agent)
    {
        await using RpcPeer peer = await RpcPeer.ConnectAsync(agent.ServerPort, RpcBytes.Tls);
        try
        {
            return (await peer.UpgradeAsync(_client)).Thumbprint;
        }
        catch (Exception ex) when (ex is AuthenticationException or IOException)
        {
            return null;
        }
    }

    /// <summary>Pings a server through the RPC pool with server hostname verification, and returns the error, if any.</summary>
    private async Task<string?> CallAsync(Agent agent, string datacenter)
    {
        Write("client.pem", _client.ExportCertificatePem());
        Write("client-key.pem", GetKey(_client));
        var settings = new TlsSettings
        {
            CaFile = GetPath("ca.pem"),
            CertFile = GetPath("client.pem"),
            KeyFile = GetPath("client-key.pem"),
            VerifyServerHostname = true,
        };
        TlsSource tls = TlsSource.TryLoad(settings, NullLogger.Instance, out string? error) ?? throw new InvalidOperationException(error);
        using var timers = new TimerWheel();
        await using var pool = new RpcPool(
            new RpcDialer(new TcpDialer(tls)), new RpcPoolSettings { Datacenter = "dc1" }, timers, NullLogger.Instance);
        var server = new RpcServerAddress(datacenter, "n1", new IPEndPoint(IPAddress.Loopback, agent.ServerPort), ProtocolVersion: 2);
        return (await pool.CallAsync(server, s_ping, default)).Error;
    }

    private void WritePair(X509Certificate2 certificate)
    {
        Write("cert.pem", certificate.ExportCertificatePem());
        Write("key.pem", GetKey(certificate));
    }

    private static string GetKey(X509Certificate2 certificate)
    {
        using ECDsa key = certificate.GetECDsaPrivateKey()!;
        return key.ExportPkcs8PrivateKeyPem();
    }

    private string GetPath(string name) => Path.Combine(_folder, name);

    private void Write(string name, string text) => File.WriteAllText(GetPath(name), text);
}
