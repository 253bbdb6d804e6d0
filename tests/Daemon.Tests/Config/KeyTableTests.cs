using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Schema;
using static Consul.Fast.Daemon.Tests.Config.ConfigText;

namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>
/// Checks the key table against the recorded keys, and the effect of each key. The recorded keys protect existing configuration files;
/// a new key needs no recorded row.
/// </summary>
public sealed class KeyTableTests
{
    /// <summary>
    /// Sample values for keys that do not accept arbitrary strings or numbers. Other keys get a value based on their type.
    /// </summary>
    private static readonly Dictionary<string, string> Samples = new(StringComparer.Ordinal)
    {
        ["api_version"] = "\"1.21\"",
        ["kv_replication[].destination_prefix"] = "\"y/\"",
        ["kv_replication[].excludes"] = "[\"z/z\"]",
        ["kv_replication[].prefix"] = "\"y/\"",
        ["preset"] = "\"recommended\"",
        ["server_rejoin_age_max"] = "\"24h\"",
        ["advertise_addr"] = "\"10.9.9.9\"",
        ["advertise_addr_wan"] = "\"10.9.9.9\"",
        ["advertise_addr_ipv4"] = "\"10.9.9.9\"",
        ["advertise_addr_ipv6"] = "\"fd00::9\"",
        ["advertise_addr_wan_ipv4"] = "\"10.9.9.9\"",
        ["advertise_addr_wan_ipv6"] = "\"fd00::9\"",
        ["auto_config.ip_sans"] = "[\"10.9.9.9\"]",
        ["bind_addr"] = "\"10.9.9.9\"",
        ["client_addr"] = "\"10.9.9.9\"",
        ["serf_lan"] = "\"10.9.9.9\"",
        ["serf_wan"] = "\"10.9.9.9\"",
        ["addresses.dns"] = "\"10.9.9.9\"",
        ["addresses.http"] = "\"10.9.9.9\"",
        ["addresses.https"] = "\"10.9.9.9\"",
        ["addresses.grpc"] = "\"10.9.9.9\"",
        ["addresses.grpc_tls"] = "\"10.9.9.9\"",
        ["http_config.allow_write_http_from"] = "[\"10.0.0.0/8\"]",
        ["external_checks.allowed_networks"] = "[\"10.0.0.0/8\"]",
        ["serf_lan_allowed_cidrs"] = "[\"10.0.0.0/8\"]",
        ["serf_wan_allowed_cidrs"] = "[\"10.0.0.0/8\"]",
        ["encrypt"] = "\"cg8StVXbQJ0gPvMd9o7yrg==\"",
        ["bootstrap_expect"] = "3",
        ["initial_state_level"] = "3",
        ["raft_protocol"] = "3",
        ["tls_cipher_suites"] = "\"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256\"",
        ["tls.defaults.tls_cipher_suites"] = "\"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256\"",
        ["tls.internal_rpc.tls_cipher_suites"] = "\"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256\"",
        ["tls.grpc.tls_cipher_suites"] = "\"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256\"",
        ["tls.https.tls_cipher_suites"] = "\"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256\"",
        ["unix_sockets.mode"] = "\"0770\"",
        ["telemetry.prefix_filter"] = "[\"+a\", \"-b\"]",
        ["dns_config.recursor_strategy"] = "\"random\"",
        ["dns_config.service_ttl"] = "{\"web\":\"7s\"}",
        ["node_id"] = "\"82161e1c-f6ee-10f4-4995-173320092809\"",
        ["auto_encrypt.ip_san"] = "[\"10.0.0.9\"]",
        ["connect.virtual_ip_cidr_v4"] = "\"240.0.0.0/4\"",
        ["http_config.idle_timeout"] = "\"1m\"",
        ["connect.ca_provider"] = "\"consul\"",
        ["ui_config.dashboard_url_templates"] = "{\"service\":\"http://zz/{{Service.Name}}\"}",
        ["ui_config.metrics_provider_options_json"] = "\"{}\"",
        ["ui_config.metrics_proxy.base_url"] = "\"http://zz/\"",
        ["ui_config.metrics_proxy.path_allowlist"] = "[\"/zz\"]",
        ["ports.proxy_max_port"] = "21000",
        ["ports.sidecar_max_port"] = "22000",
        ["ports.expose_max_port"] = "22000",
        ["config_entries.bootstrap"] = "[{\"kind\":\"mesh\"}]",
        ["watches"] = "[{\"type\":\"key\"}]",
        ["service.ports"] = """[{"name":"a","port":1,"default":true}]""",
        ["service.kind"] = "\"mesh-gateway\"",
        ["acl.default_policy"] = "\"deny\"",
        ["acl_default_policy"] = "\"deny\"",
        ["limits.request_limits.mode"] = "\"enforcing\"",
        ["raft_logstore.backend"] = "\"wal\"",
        ["partition"] = "\"default\"",
        ["check.partition"] = "\"default\"",
        ["service.partition"] = "\"default\"",
        ["service.proxy.upstreams[].destination_partition"] = "\"default\"",
        ["default_intention_policy"] = "\"allow\"",
    };

    /// <summary>
    /// Prefixes of keys that are not reported as ineffective, because their feature cannot be enabled or the behavior is the same without
    /// them.
    /// </summary>
    private static readonly List<string> Quiet =
        ["acl", "protocol", "use_streaming_backend"];

    /// <summary>Maps a key prefix to the HCL that enables its feature.</summary>
    private static readonly Dictionary<string, string> Switches = new(StringComparer.Ordinal)
    {
        ["connect."] = "connect { enabled = true }",
        ["enable_central"] = "connect { enabled = true }",
        ["ports."] = "connect { enabled = true }",
        ["primary_gateways"] = "connect { enabled = true }",
        ["addresses.grpc"] = "ports { grpc = 8502, grpc_tls = 8503 }",
        ["addresses.https"] = "ports { https = 8501 }",
        ["audit.enabled"] = "audit { sink \"a\" { path = \"audit.json\" } }",
        ["auto_config."] = "cert_file = \"c\"",
        ["auto_encrypt."] = "auto_encrypt { allow_tls = true }",
        ["auto_renew."] = "ca_file = \"a\" cert_file = \"c\" key_file = \"k\" auto_renew { enabled = true, issuer_file = \"i\" }",
        ["external_checks.enabled"] = "external_checks { allowed_networks = [\"10.0.0.0/8\"] }",
        ["limits.request_limits"] = "limits { request_limits { mode = \"permissive\" } }",
        ["locality.z"] = "locality { region = \"r\" }",
        ["snapshot_schedule."] = "snapshot_schedule { path = \"backups\" }",
    };

    /// <summary>A join token implies many other settings, and has its own tests.</summary>
    internal static IEnumerable<ConfigKey> SingleSettings => KeyTable.All().Where(static key => key.Path != "acl.join_token");

    public static TheoryData<string> Paths => [.. SingleSettings.Select(static key => key.Path)];

    [Fact]
    public void Every_recorded_key_is_in_the_table_with_its_type()
    {
        Dictionary<string, ConfigKey> keys = KeyTable.All().ToDictionary(static key => key.Path);
        int rows = 0;
        foreach (string[] row in Rows("config.tsv").Skip(1))
        {
            (string flag, string path, string type, string unit, bool reloadable) = (row[0], row[1], row[2], row[4], row[5] == "yes");
            if (flag.Length > 0 && path.Length > 0) Assert.Contains(FlagTable.All, known => "-" + known.Name == flag && known.Path == path);
            // Watch fields are passed through unchanged to the watch subsystem.
            if (path.Length == 0 || path.StartsWith("watches[]", StringComparison.Ordinal)) continue;
            Assert.True(keys.TryGetValue(path, out ConfigKey? key), path);
            Assert.Equal((path, GetType(type, unit), reloadable), (key.Path, key.Type, key.Reloadable));
            rows++;
        }

        Assert.NotEqual(0, rows);
    }

    [Fact]
    public void Every_recorded_key_keeps_its_effect()
    {
        string[] listed = [.. Rows("config-effects.tsv").Select(static row => $"{row[0]} {row[1]}")];
        Assert.NotEmpty(listed);
        Assert.Empty(listed.Except(KeyTable.All().Select(static key => $"{key.Path} {key.Effect}")));
    }

    /// <summary>An effective key must change the configuration. Any other key must be either accepted and reported, or rejected.</summary>
    [Theory]
    [MemberData(nameof(Paths))]
    public void Key_does_what_the_table_says(string path)
    {
        ConfigKey key = KeyTable.All().First(key => key.Path == path);
        if (key.Type == KeyType.Block) return;
        string[] values = Samples.TryGetValue(path, out string? sample) ? [sample] : GetSamples(key);
        if (key.Effect == KeyEffect.Rejected)
        {
            Assert.Throws<ConfigException>(() => Load(path, values[0]));
            return;
        }

        if (key.Effect == KeyEffect.MissingGuard)
        {
            string named = key.Replaces?[0] ?? path;
            Assert.Contains($"{named}: ", Assert.Throws<ConfigException>(() => Load(path, values[0])).Message, StringComparison.Ordinal);
            return;
        }

        LoadedConfig[] loaded = [.. values.Select(value => Load(path, value))];
        if (key.Effect == KeyEffect.NotYet && !Quiet.Exists(start => path.StartsWith(start, StringComparison.Ordinal)))
        {
            Assert.Contains(loaded, one => one.NotYetEffective.Any(name => $"{path}.".StartsWith($"{name}.", StringComparison.Ordinal)));
        }

        if (key.Effect == KeyEffect.Enterprise) Assert.All(loaded, static one => Assert.Contains(one.Warnings, static warning => warning.Contains("Enterprise", StringComparison.Ordinal)));
        if (key.Effect != KeyEffect.Effective || path == "raft_protocol") return;
        // A sink takes effect only as a whole, which AuditLogTests covers.
        if (path.StartsWith("audit.sink", StringComparison.Ordinal)) return;
        string before = Dump(Load(path, null).Config);
        Assert.Contains(loaded, one => Dump(one.Config) != before);
    }

    /// <summary>Covers both directions: the key is added, and the key is removed.</summary>
    [Theory]
    [Trait("Suite", "Long")]
    [MemberData(nameof(Paths))]
    public void Reload_applies_a_key_only_if_it_is_reloadable(string path)
    {
        ConfigKey key = KeyTable.All().First(key => key.Path == path);
        if (key.Type == KeyType.Block || key.Effect is KeyEffect.Rejected or KeyEffect.MissingGuard) return;
        LoadedConfig unset = Load(path, null);
        foreach (string value in Samples.TryGetValue(path, out string? sample) ? [sample] : GetSamples(key))
        {
            LoadedConfig set = Load(path, value);
            AssertReload(key, unset, set);
            AssertReload(key, set, unset);
        }
    }

    private static void AssertReload(ConfigKey key, LoadedConfig startup, LoadedConfig next)
    {
        AgentConfig reloaded = ConfigReload.Apply(startup, next);
        AgentConfig expected = key.Reloadable ? next.Config : startup.Config;
        string[] waiting = key is { Reloadable: false, Effect: KeyEffect.Effective } ? key.Replaces ?? [key.Path.Split("[]")[0]] : [];
        if (key.Path == "acl_replication_token")
        {
            // The token is reloadable; the token replication that it implies is not.
            expected = expected with { Acl = expected.Acl with { EnableTokenReplication = startup.Config.Acl.EnableTokenReplication } };
            waiting = ["enable_acl_replication"];
        }

        expected = expected with { WithoutEffect = [], IgnoredSources = next.Config.IgnoredSources, StartError = null };
        Assert.Equal(Dump(expected), Dump(reloaded with { WithoutEffect = [], WaitForRestart = [] }));
        if (Dump(startup.Config) != Dump(next.Config)) Assert.Equal(waiting, reloaded.WaitForRestart);
    }

    private static LoadedConfig Load(string path, string? value)
    {
        // A port is valid only as a whole.
        if (path.StartsWith("service.ports[]", StringComparison.Ordinal)) return Load("service.ports", value is null ? null : Samples["service.ports"]);
        string[] extra = value is null ? [] : [Wrap(path, value)];
        return ConfigSetup.Server([.. GetPrerequisites(path), .. extra]);
    }

    /// <summary>Returns the HCL fragments with which a server accepts a key.</summary>
    internal static string[] GetPrerequisites(string path)
    {
        bool client = path is "advertise_reconnect_timeout" or "auto_encrypt.tls" or "auto_config.enabled";
        string[] role = client ? ["server = false"] : [];
        if (path == "auto_config.enabled") role = [.. role, """verify_outgoing = true auto_config { intro_token = "t" server_addresses = ["s"] }"""];
        string[] gateway = path == "service.kind" || path.StartsWith("primary_gateways", StringComparison.Ordinal) ? ["primary_datacenter = \"other\""] : [];
        string[] switches = [.. Switches.Where(pair => !client && path.StartsWith(pair.Key, StringComparison.Ordinal)).Select(static pair => pair.Value)];
        return [.. role, .. gateway, .. switches];
    }

    /// <summary>Returns a valid value of a key, as JSON.</summary>
    internal static string GetSample(ConfigKey key) => Samples.GetValueOrDefault(key.Path) ?? GetSamples(key)[0];

    private static string[] GetSamples(ConfigKey key) => key.Type switch
    {
        KeyType.Bool => ["true", "false"],
        KeyType.Int or KeyType.UInt => ["7"],
        KeyType.Float => ["7.5"],
        KeyType.Duration => ["\"17s\""],
        KeyType.StringList => ["[\"zz\"]"],
        KeyType.StringMap => ["{\"a\":\"zz\"}"],
        KeyType.StringListMap => ["{\"a\":[\"zz\"]}"],
        KeyType.BlockMap => ["{\"a\":{}}"],
        KeyType.FreeMap => key.Like is null ? ["{\"a\":1}"] : ["{}"],
        KeyType.BlockList or KeyType.FreeMapList => ["[{}]"],
        _ => ["\"zz\""],
    };

    private static KeyType GetType(string type, string unit) => type switch
    {
        "block" => KeyType.Block,
        "bool" => KeyType.Bool,
        "float" => KeyType.Float,
        "int" => KeyType.Int,
        "uint32" or "uint64" => KeyType.UInt,
        "object" => KeyType.FreeMap,
        "list(block)" => KeyType.BlockList,
        "list(object)" => KeyType.FreeMapList,
        "list(string)" => KeyType.StringList,
        "map(block)" => KeyType.BlockMap,
        "map(string)" => KeyType.StringMap,
        "map(list(string))" => KeyType.StringListMap,
        _ => unit == "duration" ? KeyType.Duration : KeyType.String,
    };
}
