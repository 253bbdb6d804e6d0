using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;

namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>Tests the setting names introduced by later Consul versions.</summary>
public sealed class NewerNameTests
{
    [Fact]
    public void Listener_settings_override_tls_defaults()
    {
        TlsConfig tls = ConfigSetup.Server("""
            tls {
              defaults { ca_file = "ca", cert_file = "cert", key_file = "key", verify_incoming = true, verify_outgoing = true, tls_min_version = "TLSv1_3" }
              internal_rpc { ca_file = "own", verify_server_hostname = true }
              https { verify_incoming = false }
            }
            """).Config.Tls;
        Assert.Equal(("own", "cert", "key", "tls13"), (tls.CaFile, tls.CertFile, tls.KeyFile, tls.MinVersion));
        Assert.Equal((false, true, false, true, true), (tls.VerifyIncoming, tls.VerifyIncomingRpc, tls.VerifyIncomingHttps, tls.VerifyOutgoing, tls.VerifyServerHostname));
    }

    [Fact]
    public void Later_source_wins_whichever_names_it_uses()
    {
        Assert.Equal("b", ConfigSetup.Server("tls { defaults { ca_file = \"a\" } }", "ca_file = \"b\"").Config.Tls.CaFile);
        Assert.Equal("b", ConfigSetup.Server("ca_file = \"a\"", "tls { defaults { ca_file = \"b\" } }").Config.Tls.CaFile);
        Assert.Equal("b", ConfigSetup.Server("ca_file = \"a\"\ntls { defaults { ca_file = \"b\" } }").Config.Tls.CaFile);
        Assert.Equal("a", ConfigSetup.Server("ca_file = \"a\"", "tls { defaults { ca_file = \"\" } }").Config.Tls.CaFile);
        var setup = new ConfigSetup { Variables = { ["CONSUL_FAST_TLS__INTERNAL_RPC__CA_FILE"] = "v" } };
        Assert.Equal("v", setup.Load([.. ConfigSetup.ServerFlags]).Config.Tls.CaFile);
    }

    /// <summary>Verification enabled under one name cannot be disabled under another.</summary>
    [Fact]
    public void Verification_stays_enabled()
    {
        TlsConfig tls = ConfigSetup.Server("verify_incoming = true", "tls { defaults { verify_incoming = false } }").Config.Tls;
        Assert.True(tls.VerifyIncoming);
    }

    [Theory]
    [InlineData("tls { https { verify_server_hostname = true } }",
        "tls.https.verify_server_hostname (verify_server_hostname is only valid in the tls.defaults and tls.internal_rpc stanzas)")]
    [InlineData("tls { grpc { verify_outgoing = true } }",
        "tls.grpc.verify_outgoing (verify_outgoing is not valid in the tls.grpc stanza)")]
    [InlineData("tls { http = true }", "tls.http (this looks like a configuration of Nomad)")]
    public void Invalid_tls_key_is_explained(string hcl, string expected) =>
        Assert.Contains($"invalid config key {expected}", ConfigSetup.AssertParseFails(hcl), StringComparison.Ordinal);

    [Theory]
    [InlineData("tls { https { tls_min_version = \"TLSv1_3\", tls_cipher_suites = \"TLS_RSA_WITH_AES_128_CBC_SHA\" } }", "tls.https")]
    [InlineData("tls { defaults { tls_min_version = \"TLSv1_3\" } internal_rpc { tls_cipher_suites = \"x\" } }", "tls.internal_rpc")]
    public void Cipher_suites_are_not_configurable_for_tls_1_3(string hcl, string block) => Assert.Contains(
        $"{block}.tls_cipher_suites: TLS 1.3 cipher suites are not configurable", ConfigSetup.AssertParseFails(hcl),
        StringComparison.Ordinal);

    /// <summary>Consul 1.10 config files are allowed to set both.</summary>
    [Fact]
    public void Ineffective_cipher_suites_produce_a_warning() => Assert.Contains(
        ConfigSetup.Server("tls_min_version = \"tls13\"\ntls_cipher_suites = \"TLS_RSA_WITH_AES_128_CBC_SHA\"").Warnings,
        static warning => warning.StartsWith("tls_cipher_suites: TLS 1.3 suites are not", StringComparison.Ordinal));

    /// <summary>The settings that the official Helm chart generates for every server.</summary>
    [Fact]
    public void Helm_chart_settings_load_and_ineffective_keys_are_reported()
    {
        const string Chart = """
            limits { request_limits { mode = "disabled" read_rate = -1 write_rate = -1 } }
            ports { grpc = -1 grpc_tls = 8502 }
            auto_reload_config = true
            peering { enabled = true }
            raft_logstore { backend = "wal" }
            tls { defaults { verify_outgoing = true } internal_rpc { verify_incoming = true } grpc { use_auto_cert = false } }
            """;
        LoadedConfig loaded = ConfigSetup.Server(Chart);
        Assert.Equal(["raft_logstore"], loaded.NotYetEffective.Order(StringComparer.Ordinal));
        Assert.True(loaded.Config.Connect.PeeringEnabled);
        Assert.Equal(loaded.NotYetEffective, loaded.Config.WithoutEffect);
        Assert.True(loaded.Config.Node.AutoReload);
    }

    [Theory]
    [InlineData("experiments = [\"resource-apis\"]", "experiments: \"resource-apis\" (the v2 catalog) is not supported")]
    [InlineData("limits { request_limits { mode = \"on\" } }", "limits.request_limits.mode: invalid mode: \"on\"")]
    [InlineData("raft_logstore { backend = \"x\" }", "raft_logstore.backend must be one of 'boltdb' or 'wal'")]
    [InlineData("raft_logstore { wal { segment_size_mb = 2000 } }", "raft_logstore.wal.segment_size_mb cannot be greater than 1024 (1GiB)")]
    [InlineData("locality { zone = \"a\" }", "locality is invalid: zone cannot be set without region")]
    [InlineData("snapshot_schedule { interval = \"1h\" }", "snapshot_schedule.path cannot be empty")]
    public void Values_are_validated_even_when_they_have_no_effect(string hcl, string expected) =>
        Assert.Contains(expected, ConfigSetup.AssertRejected(hcl), StringComparison.Ordinal);

    [Theory]
    [InlineData("ports { grpc = 8502 https = 8501 } cert_file = \"c\" key_file = \"k\"", true)]
    [InlineData("ports { grpc = 8502 https = 8501 grpc_tls = -1 } cert_file = \"c\" key_file = \"k\"", false)]
    [InlineData("ports { grpc = 8502 https = 8501 } cert_file = \"c\" key_file = \"k\" api_version = \"1.21\"", false)]
    [InlineData("ports { grpc = 8502 } cert_file = \"c\" key_file = \"k\"", false)]
    [InlineData("ports { grpc = 8502 https = 8501 }", false)]
    public void Grpc_port_follows_https_only_as_in_Consul_1_10(string hcl, bool expected) =>
        Assert.Equal(expected, ConfigSetup.Server(hcl).Config.EncryptsGrpcPort);

    [Fact]
    public void Grpc_ports_take_effect_on_clients_and_servers()
    {
        Assert.Empty(Client("-grpc-tls-port=8503").NotYetEffective);
        Assert.Empty(Client("-grpc-port=8502").NotYetEffective);
        Assert.Empty(ConfigSetup.Server("ports { grpc_tls = 8503 }").NotYetEffective);

        static LoadedConfig Client(string flag) => new ConfigSetup().Load([.. ConfigSetup.ServerFlags[1..], flag]);
    }

    [Theory]
    [InlineData("tls { defaults { verify_incoming = true } }", true)]
    [InlineData("tls { defaults { verify_incoming = true } grpc { verify_incoming = false } }", false)]
    [InlineData("tls { grpc { verify_incoming = true } }", true)]
    [InlineData("verify_incoming = true", false)]
    public void Grpc_verifies_clients_only_by_the_tls_blocks(string hcl, bool expected) =>
        Assert.Equal(expected, ConfigSetup.Server(hcl).Config.Tls.VerifyIncomingGrpc);

    [Fact]
    public void Https_inherits_unset_tls_settings()
    {
        TlsConfig tls = ConfigSetup.Server("""
            ca_file = "ca"
            cert_file = "cert"
            key_file = "key"
            tls { https { ca_path = "authorities", cert_file = "web", verify_outgoing = true, tls_min_version = "TLSv1_3" } }
            """).Config.Tls;
        TlsConfig https = tls.ForHttps();
        Assert.Equal(("", "authorities", "web", "key"), (https.CaFile, https.CaPath, https.CertFile, https.KeyFile));
        Assert.Equal((true, "tls13", "tls12"), (https.VerifyOutgoing, https.MinVersion, tls.MinVersion));
        Assert.Equal(["ca_path", "cert_file"], https.OwnFiles);
        TlsConfig plain = ConfigSetup.Server("ca_file = \"ca\"").Config.Tls;
        Assert.Same(plain, plain.ForHttps());
    }

    [Fact]
    public void Newer_token_names_are_accepted()
    {
        AgentConfig config = ConfigSetup.Server("server = false\nacl { tokens { initial_management = \"m\", agent_recovery = \"r\" } }").Config;
        Assert.Equal(("m", "r"), (config.Acl.Tokens.Master, config.Acl.Tokens.AgentMaster));
    }
}
