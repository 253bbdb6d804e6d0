namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>Checks that an unimplemented feature is reported only when the configuration requests it.</summary>
public sealed class MissingPartTests
{
    [Theory]
    [InlineData("use_streaming_backend = false\nrpc { enable_streaming = false }")]
    [InlineData("use_streaming_backend = true\nprotocol = 3")]
    [InlineData("rpc { enable_streaming = true }")]
    [InlineData("connect { enabled = true }")]
    [InlineData("connect { enabled = false, ca_provider = \"consul\" }\nports { grpc = -1, https = -1, sidecar_min_port = 21000 }")]
    [InlineData("dns_config { allow_stale = false, use_cache = true }\nrecursors = [\"8.8.8.8\"]\nalt_domain = \"x\"")]
    [InlineData("ui_config { enabled = true, content_path = \"/ui/\", dashboard_url_templates { service = \"http://x/\" } }")]
    [InlineData("ui = false\nui_config { content_path = \"/ui/\" }\nenable_debug = false\ndisable_remote_exec = false")]
    [InlineData("acl { enabled = false, default_policy = \"deny\", down_policy = \"extend-cache\", token_ttl = \"30s\" }")]
    [InlineData("domain = \"consul\"\ndatacenter = \"east\"\nprimary_datacenter = \"west\"")]
    [InlineData("verify_incoming = true\nverify_incoming_https = true\naddresses { https = \"127.0.0.1\" }")]
    public void No_unimplemented_feature_is_reported(string hcl) => Assert.Empty(ConfigSetup.Server(hcl).NotYetEffective);

    [Theory]
    [InlineData("telemetry { circonus_api_app = \"app\" }", "telemetry.circonus_api_app")]
    public void Unimplemented_feature_is_reported(string hcl, string expected) =>
        Assert.Equal(expected.Split(','), ConfigSetup.Server(hcl).NotYetEffective);
}
