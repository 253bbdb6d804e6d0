using Consul.Fast.Daemon.Config;

namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>Tests the settings of Consul 1.22 and later, and the environment of a Kubernetes pod.</summary>
public sealed class CurrentSettingTests
{
    [Theory]
    [InlineData("http_config { read_timeout = \"15m\" }", "http_config.read_timeout")]
    [InlineData("http_config { write_timeout = \"15m\" }", "http_config.write_timeout")]
    [InlineData("disable_kv_key_validation = true", "disable_kv_key_validation")]
    [InlineData("federation_state_anti_entropy_sync_interval = \"5s\"", "federation_state_anti_entropy_sync_interval")]
    [InlineData("feature_gates { bootstrap { a = true } }", "feature_gates")]
    [InlineData("limits { http_max_request_body_size = 1024 }", "limits.http_max_request_body_size")]
    [InlineData("limits { rpc_max_header_bytes = 512 }", "limits.rpc_max_header_bytes")]
    [InlineData("reporting { snapshot_retention_time = \"1h\" }", "reporting")]
    [InlineData("telemetry { certificate { enabled = true cache_duration = \"5m\" critical_threshold_days = 7 } }", "telemetry.certificate")]
    public void Ineffective_setting_is_accepted_and_named(string hcl, string key)
    {
        LoadedConfig loaded = ConfigSetup.Server(hcl);
        Assert.Contains(loaded.Warnings.Concat(loaded.NotYetEffective), remark => remark.Contains(key, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("connect { virtual_ip_cidr_v4 = \"10.0.0.0/8\" }", "connect.virtual_ip_cidr_v4 is not supported")]
    [InlineData("connect { virtual_ip_cidr_v6 = \"2000::/3\" }", "connect.virtual_ip_cidr_v6 (not supported")]
    [InlineData("tls { defaults { tls_ecdh_curves = \"X25519\" } }", "tls.defaults.tls_ecdh_curves (not supported")]
    [InlineData("token_dirs = \"/run/secrets\"", "token_dirs: This setting and -token-dirs are not supported")]
    [InlineData("service { name = \"a\" ai { role = \"b\" } }", "ai (it is a Consul Enterprise feature)")]
    [InlineData("service { name = \"a\" proxy { local_service_ports = [] } }", "local_service_ports (it is a Consul Enterprise feature)")]
    [InlineData("service { name = \"a\" proxy { upstreams = [{ destination_port = \"b\" }] } }", "destination_port (it is a Consul Enterprise feature)")]
    public void Unsupported_setting_is_rejected_by_name(string hcl, string error) =>
        Assert.Contains(error, ConfigSetup.AssertRejected(hcl), StringComparison.Ordinal);

    [Fact]
    public void Unsupported_flag_is_rejected_by_name() => Assert.Contains(
        "-token-dirs are not supported",
        Assert.Throws<ConfigException>(static () => new ConfigSetup().Load("-dev", "-token-dirs=/run/secrets")).Message, StringComparison.Ordinal);

    [Fact]
    public void Timeouts_and_limits_are_read()
    {
        AgentConfig unset = ConfigSetup.Server("connect { virtual_ip_cidr_v4 = \"240.0.0.0/4\" }").Config;
        Assert.Equal((TimeSpan.FromSeconds(10), null, null), Select(unset));
        AgentConfig set = ConfigSetup.Server("http_config { read_header_timeout = \"1s\" idle_timeout = \"2m\" } limits { grpc_max_conns_per_client = 7 }").Config;
        Assert.Equal((TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(2), 7), Select(set));
        LoadedConfig tooShort = ConfigSetup.Server("http_config { read_header_timeout = \"1ms\" idle_timeout = \"9s\" }");
        Assert.Equal(Select(unset), Select(tooShort.Config));
        Assert.Contains("http_config.idle_timeout: \"9s\" is not a duration of at least 10s, and is ignored", tooShort.Warnings);

        static (TimeSpan, TimeSpan?, int?) Select(AgentConfig config) =>
            (config.Http.ReadHeaderTimeout, config.Http.IdleTimeout, config.Limits.GrpcMaxConnectionsPerClient);
    }

    [Theory]
    [InlineData("CONSUL_FAST")]
    [InlineData("CONSUL_FAST_DNS")]
    [InlineData("CONSUL_FAST_SERVER")]
    [InlineData("CONSUL_FAST_CONNECT_INJECTOR")]
    public void Variables_of_a_Kubernetes_service_are_ignored(string service)
    {
        var setup = new ConfigSetup { Variables = { ["CONSUL_FAST_HTTP_PORT"] = "8599" } };
        LoadedConfig expected = setup.Load(ConfigSetup.ServerFlags);
        string[] links =
        [
            "PORT=tcp://10.96.0.10:53", "SERVICE_HOST=10.96.0.10", "SERVICE_PORT=53", "SERVICE_PORT_DNS_TCP=53", "PORT_53_UDP=udp://10.96.0.10:53",
            "PORT_53_UDP_PROTO=udp", "PORT_53_UDP_PORT=53", "PORT_53_TCP_ADDR=10.96.0.10",
        ];
        foreach (string[] link in links.Select(static link => link.Split('='))) setup.Variables[$"{service}_{link[0]}"] = link[1];
        LoadedConfig loaded = setup.Load(ConfigSetup.ServerFlags);
        Assert.Equal(expected.Warnings, loaded.Warnings);
        Assert.Equal(expected.Config.Ports, loaded.Config.Ports);
    }

    [Fact]
    public void Helm_image_warns_unless_the_api_version_is_set()
    {
        var setup = new ConfigSetup { Variables = { ["CONSUL_FAST_IMAGE"] = "helm" } };
        LoadedConfig loaded = setup.Load(ConfigSetup.ServerFlags);
        Assert.Equal(ConfigSetup.Server().Config.ApiVersion, loaded.Config.ApiVersion);
        Assert.StartsWith("api_version is not set", Assert.Single(loaded.Warnings.Except(ConfigSetup.Server().Warnings)), StringComparison.Ordinal);
        Assert.Equal(ConfigSetup.Server().Warnings, setup.Load([.. ConfigSetup.ServerFlags, "-hcl=api_version = \"1.10\""]).Warnings);
    }
}
