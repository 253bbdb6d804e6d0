using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Agent.Persistence;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Login;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server.Enrollment;
using Consul.Fast.Daemon.Tests.Config;
using Consul.Fast.Net.Protobuf;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>Tests the components of <c>auto_config</c>: which requests are rejected, and the file persisted by a Consul agent.</summary>
public sealed class AutoConfigTests
{
    private const string Web = "spiffe://unknown/agent/client/dc/dc1/id/web";
    private const string Client = "server = false verify_outgoing = true ";

    [Theory]
    [InlineData("server = false auto_config { enabled = true }", "without configuring TLS")]
    [InlineData("verify_outgoing = true auto_config { enabled = true }", "for server agents")]
    [InlineData(Client + "auto_config { enabled = true }", "One of auto_config.intro_token")]
    [InlineData(Client + "auto_config { enabled = true intro_token = \"t\" }", "a list of addresses")]
    [InlineData(Client + "auto_config { authorization { enabled = true } }", "for client agents")]
    [InlineData("auto_config { authorization { enabled = true } }", "a TLS certificate for the server")]
    [InlineData("primary_datacenter = \"p\" acl { enabled = true } auto_config { authorization { enabled = true } }", "token replication")]
    public void Settings_must_fit_the_role(string hcl, string cause) => Assert.Contains(cause, ConfigSetup.AssertRejected(hcl), StringComparison.Ordinal);

    [Theory]
    [InlineData("web", "", 1, "accepted")]
    [InlineData("db", "", 1, "Permission denied: Failed JWT claim assertion")]
    [InlineData("web", "", -1, "Permission denied: Failed JWT authorization: ")]
    [InlineData("", "", 1, "Cannot generate auto config response without a node name")]
    [InlineData("db\" or value.node == \"web", "", 1, "Invalid request field. node = ")]
    [InlineData("\\x77eb", "", 1, "Invalid request field. node = ")]
    [InlineData("web", "a b", 1, "Invalid request field. segment = ")]
    public async Task Intro_token_is_valid_only_for_its_node(string node, string segment, int hours, string response)
    {
        using IntroIssuer issuer = new(), stranger = new();
        AgentConfig config = ConfigSetup.Server($$"""{"cert_file":"c","auto_config":{{issuer.Settings}} }""").Config;
        var tokens = new IntroTokens(config.AutoConfig, TimeProvider.System);
        string? rejection = await tokens.AuthorizeAsync(new AutoConfigRequest { Node = node, Segment = segment, Jwt = issuer.GetToken("web", hours) });
        Assert.StartsWith(response, rejection ?? "accepted", StringComparison.Ordinal);
        Assert.NotNull(await tokens.AuthorizeAsync(new AutoConfigRequest { Node = node, Jwt = stranger.GetToken("web") }));
    }

    [Theory]
    [InlineData("CSR didn't include any URI SANs")]
    [InlineData("invalid number of URIs: 2", Web, "spiffe://unknown/ns/default/dc/dc1/svc/db")]
    [InlineData("SPIFFE ID is not an Agent ID", "spiffe://unknown/ns/default/dc/dc1/svc/web")]
    [InlineData("different datacenter: dc2", "spiffe://unknown/agent/client/dc/dc2/id/web")]
    [InlineData("not for the correct node (web)", Web + "2")]
    public void Csr_must_identify_only_the_requesting_node(string cause, params string[] uris)
    {
        using SigningKey key = SigningKey.Create();
        var request = new CertificateRequest(new X500DistinguishedName("CN=web"), key.PublicKey, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new SubjectNames(["localhost"], [], uris).ToExtension());
        string pem = request.CreateSigningRequestPem(key.Generator);
        Assert.Contains(cause, Assert.Throws<CertificateException>(() => AutoConfigService.ReadCsr(pem, "dc1", "web")).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void File_persisted_by_Consul_round_trips_through_protobuf_and_json()
    {
        byte[] recorded = File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "Vectors/mesh/auto-config-persisted.json"));
        AutoConfigResponse? read = AutoConfigJson.Decode(recorded, out string error);
        Assert.Equal("", error);
        var writer = new ProtobufWriter();
        AutoConfigResponseProtobuf.Write(writer, read!);
        var reader = new ProtobufReader(writer.Written);
        byte[] written = AutoConfigJson.Encode(AutoConfigResponseProtobuf.Read(ref reader));
        Assert.Equal(Values(JsonNode.Parse(recorded)), Values(JsonNode.Parse(written)));
    }

    [Theory]
    [InlineData("")]
    [InlineData("[]")]
    [InlineData("""{"Config":7}""")]
    [InlineData("""{"Config":{"NodeName":"\ud800"}}""")]
    [InlineData("""{"CARoots":{"Roots":[{"SerialNumber":"x"}]}}""")]
    public void Corrupt_file_returns_an_error(string content)
    {
        Assert.Null(AutoConfigJson.Decode(Encoding.UTF8.GetBytes(content), out string error));
        Assert.NotEmpty(error);
    }

    /// <summary>Returns all non-zero values with their JSON paths.</summary>
    private static IEnumerable<string> Values(JsonNode? node) => node switch
    {
        JsonObject fields => fields.SelectMany(static field => Values(field.Value)),
        JsonArray items => items.SelectMany(Values),
        _ when node?.ToString() is null or "" or "false" or "0" or "0s" or "1970-01-01T00:00:00Z" => [],
        _ => [$"{node.GetPath()} {node.GetValueKind()} {node}"],
    };
}
