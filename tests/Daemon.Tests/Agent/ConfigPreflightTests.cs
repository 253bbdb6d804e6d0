using System.Text.Json;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Tests.Config;

namespace Consul.Fast.Daemon.Tests.Agent;

/// <summary>Configuration that parses but would be rejected later is detected before startup.</summary>
public sealed class ConfigPreflightTests
{
    [Theory]
    [InlineData("proxy { upstreams = [{ local_bind_port = 1 }] }", "upstream destination name cannot be empty")]
    [InlineData("proxy { upstreams = [{ destination_name = \"db\" }] }", "upstream local bind port or local socket path must be defined")]
    [InlineData("proxy { expose { paths = [{ path = \"/a\" }] } }", "invalid listener port: 0")]
    [InlineData("connect { native = true }", "A Proxy cannot also be Connect Native")]
    [InlineData("address = \"0.0.0.0\"", "0.0.0.0")]
    [InlineData("checks = [{ tcp = \"127.0.0.1:1\" }]", "Interval must be > 0")]
    public void Sidecars_are_validated_as_the_agent_would_register_them(string sidecar, string cause) =>
        Assert.Contains(cause, Assert.Single(FindErrors(Service("web", sidecar))), StringComparison.Ordinal);

    [Fact]
    public void Sidecars_need_a_port_each()
    {
        const string OnePort = "ports { sidecar_min_port = 21000 sidecar_max_port = 21000 }";
        Assert.Empty(FindErrors(OnePort, Service("web", "")));
        Assert.Equal(
            ["sidecar of service \"db\": no port provided for sidecar_service and none left in the configured range [21000, 21000]"],
            FindErrors(OnePort, Service("web", ""), Service("db", "")));
    }

    [Theory]
    [InlineData("leaf_cert_ttl = \"1m\"", "leaf cert TTL must be greater or equal than 1h0m0s")]
    [InlineData("private_key_type = \"dsa\"", "private key type must be either 'ec' or 'rsa'")]
    [InlineData("private_key = \"x\"", "private_key: no PEM-encoded data found")]
    [InlineData("root_cert = \"x\"", "must provide a private key when providing a root cert")]
    public void CA_config_is_validated(string settings, string cause) =>
        Assert.Equal(["connect.ca_config: " + cause], FindErrors(Ca(settings)));

    [Fact]
    public void Root_key_and_cluster_id_must_be_usable()
    {
        using SigningKey key = SigningKey.Create(), other = SigningKey.Create();
        string root = MeshCa.CreateRoot(key.Export(), "root", new SpiffeSigning(Guid.NewGuid().ToString()), 1, DateTimeOffset.UtcNow);
        string With(SigningKey used) => Ca($"root_cert = {JsonSerializer.Serialize(root)} private_key = {JsonSerializer.Serialize(used.Export())}");
        Assert.Empty(FindErrors(With(key)));
        Assert.StartsWith("connect.ca_config: root_cert: ", Assert.Single(FindErrors(With(other))), StringComparison.Ordinal);
        Assert.Throws<ConfigException>(() => FindErrors(Ca("cluster_id = \"x\"")));
        Assert.Empty(FindErrors("connect { enabled = false ca_config { cluster_id = \"\" } }"));
    }

    [Theory]
    [InlineData("", "has invalid configuration: exactly one of")]
    [InlineData("jwt_validation_pub_keys = [\"x\"]", "error parsing public key JWTValidationPubKeys[0]")]
    [InlineData("jwks_url = \"unasked\" claim_assertions = [\"value.a == ${host}\"]", "unknown variable accessed: host")]
    [InlineData("jwks_url = \"unasked\" claim_assertions = [\"other == 1\"]", "claim_assertion \"other == 1\" is invalid")]
    [InlineData("jwks_url = \"unasked\" claim_assertions = [\"\"]", "claim_assertion \"\" is invalid")]
    public void Intro_token_settings_are_validated(string settings, string cause) => Assert.Contains(
        cause,
        Assert.Single(FindErrors("cert_file = \"c\"", $"auto_config {{ authorization {{ enabled = true static {{ {settings} }} }} }}")),
        StringComparison.Ordinal);

    [Theory]
    [InlineData("service { name = \"a\" address = \"0.0.0.0\" }", false)]
    [InlineData("service { name = \"a\" port = 80 connect { sidecar_service { proxy { upstreams = [{ local_bind_port = 1 }] } } } }", false)]
    [InlineData("connect { ca_config { leaf_cert_ttl = \"1m\" } }", false)]
    [InlineData("connect { ca_provider = \"consul\" ca_config { leaf_cert_ttl = \"1m\" } }", true)]
    [InlineData("check { name = \"a\" tcp = \"127.0.0.1:1\" }", true)]
    public void Only_what_Consul_rejects_is_an_error(string hcl, bool isError)
    {
        ConfigPreflight errors = ConfigPreflight.Run(ConfigSetup.Server(hcl).Config);
        Assert.Equal(isError ? (1, 0) : (0, 1), (errors.Errors.Count, errors.Warnings.Count));
    }

    private static string Service(string name, string sidecar) =>
        $"service {{ name = \"{name}\" port = 80 connect {{ sidecar_service {{ {sidecar} }} }} }}";

    private static string Ca(string settings) => $"connect {{ enabled = true ca_config {{ {settings} }} }}";

    private static IReadOnlyList<string> FindErrors(params string[] hcl)
    {
        ConfigPreflight errors = ConfigPreflight.Run(ConfigSetup.Server(hcl).Config);
        return [.. errors.Errors, .. errors.Warnings];
    }
}
