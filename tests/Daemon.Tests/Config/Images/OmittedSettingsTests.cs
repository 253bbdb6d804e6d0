using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Host;

namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>A container runs <c>consul agent</c> with <c>named.hcl</c>, and <c>other.hcl</c> is in the same directory.</summary>
public sealed class OmittedSettingsTests : IDisposable
{
    private const string Acls = "acl { enabled = true }";

    private readonly string _directory = Directory.CreateTempSubdirectory("image-").FullName;
    private readonly ConfigSetup _setup;

    public OmittedSettingsTests() => _setup = new()
    {
        IsRunAsConsul = true,
        Variables = { ["CONSUL_FAST_IMAGE"] = "standard", ["CONSUL_CONFIG_DIR"] = _directory },
    };

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("server = true", Acls, "acl.enabled")]
    [InlineData("server = true", $"server = false {Acls}", "acl.enabled")]
    [InlineData("server = true", $"node_name = \"a\" {Acls}", "acl.enabled")]
    [InlineData("node_name = \"a\"", $"node_name = \"a\" {Acls}", "acl.enabled")]
    [InlineData("primary_datacenter = \"dc1\"", "acl_datacenter = \"dc1\"", "acl.enabled")]
    [InlineData(Acls, "acl { enabled = true default_policy = \"deny\" }", "acl.default_policy")]
    [InlineData("", "encrypt = \"secret\"", "encrypt")]
    [InlineData("", "tls { internal_rpc { verify_incoming = true } }", "verify_incoming_rpc")]
    [InlineData("", "ca_file = \"/secret.pem\"", "ca_file")]
    [InlineData("", "auto_encrypt { tls = true }", "auto_encrypt.tls")]
    [InlineData("", "data_dir = \"/consul/state\"", "data_dir")]
    public void Lost_setting_prevents_the_start(string named, string other, string key)
    {
        AgentConfig config = Load(named, other).Config;

        string error = Assert.Throws<ConfigException>(() => StartupChecks.Check(config)).Message;

        Assert.Contains($"without {key} in file {_directory}/other.hcl", error, StringComparison.Ordinal);
        Assert.Contains($"-config-dir={_directory}", error, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "log_level = \"warn\"")]
    [InlineData("", "acl { enabled = false } verify_outgoing = false encrypt = \"\" acl_enforce_version_8 = true")]
    [InlineData("", "acl { enabled = true")]
    [InlineData("", $"unknown = 1 {Acls}")]
    [InlineData("", $"server = true {Acls}")]
    [InlineData("server = true", "server = false auto_encrypt { tls = true }")]
    [InlineData("node_name = \"a\"", $"node_name = \"b\" {Acls}")]
    [InlineData("acl { enabled = false }", Acls)]
    [InlineData("acl_datacenter = \"dc1\" acl_default_policy = \"deny\"", "acl { enabled = true default_policy = \"deny\" }")]
    [InlineData("data_dir = \"/consul/a\"", "data_dir = \"/consul/b\"")]
    [InlineData("", "data_dir = \"/consul/data/\"")]
    public void Other_files_do_not(string named, string other) => Assert.Null(Load(named, other).Config.StartError);

    [Theory]
    [InlineData("CONSUL_FAST_ALLOW_OMITTED_FILES", "true", true)]
    [InlineData("CONSUL_FAST_ALLOW_OMITTED_FILES", "false", false)]
    [InlineData("CONSUL_FAST_ACL_ENABLED", "true", true)]
    [InlineData("CONSUL_LOCAL_CONFIG", """{"acl": {"enabled": true}}""", true)]
    public void Variable_can_supply_the_setting_or_confirm_the_omission(string variable, string value, bool starts)
    {
        _setup.Variables[variable] = value;

        AgentConfig config = Load("", Acls).Config;

        Assert.Equal(starts, config.StartError is null);
        Assert.Empty(config.IgnoredSources);
    }

    [Theory]
    [InlineData("-data-dir=/consul/a")]
    [InlineData("-dev")]
    public void Flag_can_decide_about_the_data_directory(string flag) =>
        Assert.Null(Load("", "data_dir = \"/consul/b\"", flag).Config.StartError);

    [Fact]
    public void Data_directory_that_would_yield_to_the_volume_is_not_lost()
    {
        _setup.IsOnVolume = static path => path == "/consul/data";

        Assert.Null(Load("", $"data_dir = \"{_directory}/data\"").Config.StartError);
    }

    [Fact]
    public void Broken_link_is_ignored()
    {
        File.CreateSymbolicLink(Path.Combine(_directory, "link.hcl"), "missing.hcl");

        Assert.Null(Load("", "").Config.StartError);
    }

    [Fact]
    public void Reload_succeeds_after_such_a_file_appears()
    {
        LoadedConfig startup = Load("", "");

        AgentConfig reloaded = ConfigReload.Apply(startup, Load("log_level = \"warn\"", Acls));

        Assert.Equal("warn", reloaded.Logging.Level);
    }

    private LoadedConfig Load(string named, string other, params string[] flags)
    {
        File.WriteAllText(Path.Combine(_directory, "named.hcl"), named);
        File.WriteAllText(Path.Combine(_directory, "other.hcl"), other);
        return _setup.Load([$"-config-file={_directory}/named.hcl", .. flags]);
    }
}
