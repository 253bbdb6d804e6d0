using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Tests.Mesh;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>
/// The files of a cluster secured with a gossip key, TLS and ACLs. Clients get their key, certificate and token from the servers via
/// auto-config.
/// </summary>
internal sealed class ClosedCluster : IDisposable
{
    public const string Manager = "token=11111111-1111-1111-1111-111111111111";
    public const string GossipKey = "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s=";

    private readonly string _folder = Leftovers.NewFolder("closed");

    public ClosedCluster()
    {
        using X509Certificate2 server = Ca.Server();
        File.WriteAllText($"{_folder}/ca.pem", Ca.Pem);
        File.WriteAllText($"{_folder}/cert.pem", server.ExportCertificatePem());
        File.WriteAllText($"{_folder}/key.pem", server.GetECDsaPrivateKey()!.ExportECPrivateKeyPem());
        File.WriteAllText($"{_folder}/server.json", $$"""
            {"ca_file":"{{_folder}}/ca.pem","cert_file":"{{_folder}}/cert.pem","key_file":"{{_folder}}/key.pem",
             "verify_incoming":true,"verify_outgoing":true,"verify_server_hostname":true,"encrypt":"{{GossipKey}}",
             "acl":{"enabled":true,"default_policy":"deny","tokens":{"master":"{{Manager[6..]}}"} },
             "primary_datacenter":"dc1","connect":{"enabled":true},"auto_config":{{Issuer.Settings}} }
            """);
    }

    public TestCa Ca { get; } = new();

    public IntroIssuer Issuer { get; } = new();

    public string ServerFlag => $"-config-file={_folder}/server.json";

    public string TrustFlag => $"-hcl=ca_file = \"{_folder}/ca.pem\" verify_outgoing = true";

    public string IntroFile(string node) => $"{_folder}/{node}.jwt";

    public string GetPersistedFile(string node) => $"{_folder}/{node}/auto-config.json";

    public JsonNode ReadPersisted(string node) => JsonNode.Parse(File.ReadAllText(GetPersistedFile(node)))!;

    /// <summary>Returns the flags for a Consul or Consul.Fast client that knows only one server address and the CA.</summary>
    public string[] ClientFlags(string node, int serverPort) =>
    [
        TrustFlag, $"-data-dir={_folder}/{node}", "-retry-interval=1s",
        $$"""-hcl=auto_config { enabled = true intro_token_file = "{{IntroFile(node)}}" server_addresses = ["127.0.0.1:{{serverPort}}"] }""",
    ];

    /// <summary>Starts a Consul.Fast agent, which is a client unless the flags say otherwise.</summary>
    public static Agent Launch(string node, params string[] flags) => Agent.Launch(new AgentOptions
    {
        NodeName = node,
        Server = false,
        Flags = [$"-node={node}", "-bind=127.0.0.1", "-client=127.0.0.1", "-data-dir=data", .. flags],
    });

    /// <summary>Waits until a write through the agent succeeds, which requires the gossip key and a certificate.</summary>
    public static async Task WritesAsync(Api agent, ProcessOutput output)
    {
        try
        {
            await Until.True(
                async () => await agent.HasLeader() && (await agent.Put($"/v1/kv/k?{Manager}", "1")).Status == 200, "a write", 2 * Until.Deadline);
        }
        catch (TimeoutException ex)
        {
            throw new InvalidOperationException(output.Text, ex);
        }
    }

    /// <summary>Rotates the Connect CA root.</summary>
    public static async Task RotateAsync(Api server)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var settings = new JsonObject { ["Provider"] = "consul", ["Config"] = new JsonObject { ["PrivateKey"] = key.ExportECPrivateKeyPem() } };
        (await server.Put($"/v1/connect/ca/configuration?{Manager}", settings.ToJsonString())).Expect(200);
    }

    public void Dispose()
    {
        Ca.Dispose();
        Issuer.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
