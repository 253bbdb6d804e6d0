using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>Reads the <c>auto_config</c> block and validates it against the agent's role.</summary>
internal static class AutoConfigSection
{
    private const string Static = "auto_config.authorization.static.";

    /// <param name="variable">The intro token from the environment; empty if unset.</param>
    public static AutoConfigSettings Read(ConfigReader reader, string variable)
    {
        if (variable.Length > 0 && reader.Has("auto_config.intro_token"))
        {
            reader.Warnings.Add("Both auto_config.intro_token and the CONSUL_INTRO_TOKEN environment variable are set. "
                + "Using the value from the environment variable");
        }

        return new AutoConfigSettings
        {
            Enabled = reader.Flag("auto_config.enabled"),
            IntroToken = variable.Length > 0 ? variable : reader.Text("auto_config.intro_token"),
            IntroTokenFile = reader.Text("auto_config.intro_token_file"),
            ServerAddresses = reader.ExpandAll("auto_config.server_addresses"),
            DnsSans = reader.Strings("auto_config.dns_sans"),
            IpSans = reader.ReadableAddresses("auto_config.ip_sans", "auto_config.ip_sans"),
            Authorizes = reader.Flag("auto_config.authorization.enabled"),
            Method = GetMethod(reader),
            ClaimAssertions = reader.Strings(Static + "claim_assertions"),
        };
    }

    /// <exception cref="ConfigException">The block conflicts with the agent's role or other settings.</exception>
    public static void Check(AgentConfig config, List<string> warnings)
    {
        AutoConfigSettings settings = config.AutoConfig;
        if (settings.Authorizes && FindServerError(config) is { } ofServer) throw new ConfigException(ofServer);
        if (settings.Enabled && FindClientError(config) is { } ofClient) throw new ConfigException(ofClient);
        if (settings is { Enabled: true, IntroToken.Length: > 0, IntroTokenFile.Length: > 0 })
            warnings.Add("Both an intro token and intro token file are set. The intro token will be used instead of the file");
        if (settings.Authorizes && !config.Connect.Enabled)
            warnings.Add("auto_config.authorization.enabled is set without connect.enabled: clients get no certificate and do not start");
    }

    private static string? FindServerError(AgentConfig config) => config switch
    {
        { Acl: { Enabled: true, EnableTokenReplication: false } } when config.Node.PrimaryDatacenter != config.Node.Datacenter =>
            "Enabling auto-config authorization (auto_config.authorization.enabled) in non primary datacenters with ACLs enabled "
            + "(acl.enabled) requires also enabling ACL token replication (acl.enable_token_replication)",
        { Server.Enabled: false } => "auto_config.authorization.enabled cannot be set to true for client agents",
        { Tls.CertFile: "" } => "auto_config.authorization.enabled cannot be set without providing a TLS certificate for the server",
        _ => null,
    };

    private static string? FindClientError(AgentConfig config) => config switch
    {
        { Tls.VerifyOutgoing: false } => "auto_config.enabled cannot be set without configuring TLS for server communications",
        { Server.Enabled: true } => "auto_config.enabled cannot be set to true for server agents.",
        { AutoConfig: { IntroToken: "", IntroTokenFile: "" } } => "One of auto_config.intro_token, auto_config.intro_token_file or the "
            + "CONSUL_INTRO_TOKEN environment variable must be set to enable auto_config",
        { AutoConfig.ServerAddresses.Count: 0 } => "auto_config.enabled is set without providing a list of addresses",
        _ => null,
    };

    private static FreeMap GetMethod(ConfigReader reader)
    {
        return new FreeMap(
        [
            new("BoundAudiences", List("bound_audiences")),
            new("BoundIssuer", Text("bound_issuer")),
            new("ClaimMappings", Map("claim_mappings")),
            new("ClockSkewLeeway", Duration("clock_skew_leeway")),
            new("ExpirationLeeway", Duration("expiration_leeway")),
            new("JWKSCACert", Text("jwks_ca_cert")),
            new("JWKSURL", Text("jwks_url")),
            new("JWTSupportedAlgs", List("jwt_supported_algs")),
            new("JWTValidationPubKeys", List("jwt_validation_pub_keys")),
            new("ListClaimMappings", Map("list_claim_mappings")),
            new("NotBeforeLeeway", Duration("not_before_leeway")),
            new("OIDCDiscoveryCACert", Text("oidc_discovery_ca_cert")),
            new("OIDCDiscoveryURL", Text("oidc_discovery_url")),
        ]);

        string Text(string key) => reader.Text(Static + key);
        long Duration(string key) => GoDuration.ToNanoseconds(reader.Duration(Static + key));
        object?[]? List(string key) => reader.Has(Static + key) ? [.. reader.List(Static + key)] : null;
        FreeMap? Map(string key) => reader.Object(Static + key) is { } map ? ConfigBlock.ToFreeMap(map) : null;
    }
}
