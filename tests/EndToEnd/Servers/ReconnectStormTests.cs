using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests a cluster with mutual TLS while many client agents reconnect to its leader concurrently.</summary>
public sealed class ReconnectStormTests
{
    private const int Agents = 300;

    /// <summary>The last handshake waits for all others, and this process computes their client side on a loaded machine.</summary>
    private const int HandshakeSeconds = 180;

    [Fact]
    [Trait("Suite", "Timed")]
    public async Task The_leader_keeps_its_term_commits_writes_and_serves_every_agent()
    {
        using var ca = new TestCa();
        using X509Certificate2 server = ca.Server(), client = ca.Client();
        using ServerGroup group = await ServerGroup.FoundAsync(3, WriteTlsConfig(ca, server));
        Agent leader = await group.AgreesAsync(3);
        await ServerGroup.PutAsync(leader, "storm", "before");
        string term = await ServerGroup.RaftAsync(leader, "term");
        var peers = new List<RpcPeer>();
        try
        {
            // Agents have addresses of their own, and so lack the priority of the servers' address.
            for (int i = 0; i < Agents; i++)
                peers.Add(await RpcPeer.ConnectAsync(new IPAddress([127, 8, (byte)(i / 200), (byte)(1 + (i % 200))]), leader.ServerPort));
            Task storm = Task.WhenAll(peers.Select(peer => Task.Run(() => ReconnectAsync(peer, client))));
            do (await leader.Api.Put("/v1/kv/storm", "during")).Expect(200);
            while (!storm.IsCompleted);
            await storm;
        }
        finally
        {
            foreach (RpcPeer peer in peers) await peer.DisposeAsync();
        }

        Assert.Same(leader, await group.LeaderAsync());
        Assert.Equal(term, await ServerGroup.RaftAsync(leader, "term"));
    }

    private static async Task ReconnectAsync(RpcPeer peer, X509Certificate2 certificate)
    {
        await peer.SendAsync([RpcBytes.Tls]);
        await peer.UpgradeAsync(certificate, deadline: TimeSpan.FromSeconds(HandshakeSeconds));
        await peer.SendAsync([RpcBytes.Multiplexed]);
        await peer.PingAsync();
    }

    /// <summary>Writes the certificate files, and returns the configuration keys that use them.</summary>
    private static string WriteTlsConfig(TestCa ca, X509Certificate2 certificate)
    {
        string folder = Leftovers.NewFolder("certificates");
        using ECDsa key = certificate.GetECDsaPrivateKey()!;
        var config = new JsonObject
        {
            ["ca_file"] = Write("ca.pem", ca.Pem),
            ["cert_file"] = Write("cert.pem", certificate.ExportCertificatePem()),
            ["key_file"] = Write("key.pem", key.ExportPkcs8PrivateKeyPem()),
            ["verify_incoming_rpc"] = true,
            ["verify_outgoing"] = true,
            ["verify_server_hostname"] = true,
            ["limits"] = new JsonObject { ["rpc_handshake_timeout"] = $"{HandshakeSeconds}s" },
        };
        return config.ToJsonString()[1..^1];

        string Write(string name, string text)
        {
            string path = Path.Combine(folder, name);
            File.WriteAllText(path, text);
            return path;
        }
    }
}
