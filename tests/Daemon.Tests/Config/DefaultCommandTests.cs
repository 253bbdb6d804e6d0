using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Image;

namespace Consul.Fast.Daemon.Tests.Config;

public sealed class DefaultCommandTests : IDisposable
{
    private const string Default = "agent -dev -client=0.0.0.0";

    private readonly string _directory = Directory.CreateTempSubdirectory("image-").FullName;
    private readonly List<string> _notices = [];

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("CONSUL_FAST_SERVER", "true", "server")]
    [InlineData("CONSUL_FAST_SERVER", "false", "server")]
    [InlineData("CONSUL_FAST_BOOTSTRAP", "true", "bootstrap")]
    [InlineData("CONSUL_FAST_BOOTSTRAP_EXPECT", "1", "bootstrap_expect")]
    [InlineData("CONSUL_FAST_RETRY_JOIN", "s1", "retry_join")]
    [InlineData("CONSUL_FAST_HCL", "start_join = [\"s1\"]", "start_join")]
    [InlineData("CONSUL_LOCAL_CONFIG", """{"server": true, "bootstrap_expect": 1}""", "bootstrap_expect")]
    [InlineData("CONSUL_LOCAL_CONFIG", """{"server": false}""", "server")]
    public void Setting_for_a_cluster_or_for_stored_data_turns_dev_mode_off(string variable, string value, string key)
    {
        Assert.Equal("agent", Resolve(variable, value));
        Assert.Contains($"because of {key} in environment", Assert.Single(_notices), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("CONSUL_FAST_LOG_LEVEL", "warn", Default)]
    [InlineData("CONSUL_FAST_IMAGE", "", Default)]
    [InlineData("CONSUL_LOCAL_CONFIG", """{"acl": {"enabled": true}, "verify_outgoing": true}""", Default)]
    [InlineData("CONSUL_FAST_DEV", "true", Default)]
    [InlineData("CONSUL_LOCAL_CONFIG", """{"server": true, "bootstrap": false, "bootstrap_expect": 0, "retry_join": []}""", Default)]
    [InlineData("CONSUL_FAST_CLIENT_ADDR", "127.0.0.2", "agent -dev")]
    [InlineData("CONSUL_CLIENT_INTERFACE", "eth0", "agent -dev")]
    [InlineData("CONSUL_CLIENT", "-client=127.0.0.2", "agent -dev")]
    [InlineData("CONSUL_FAST_DEV", "false", "agent")]
    [InlineData("CONSUL_LOCAL_CONFIG", "{invalid", "agent")]
    public void Each_default_flag_applies_unless_it_is_contradicted(string variable, string value, string expected)
    {
        Assert.Equal(expected, Resolve(variable, value));
        Assert.Empty(_notices);
    }

    [Fact]
    public void File_turns_dev_mode_off_unless_the_variable_requests_it()
    {
        Directory.CreateDirectory(Path.Combine(WriteDataDirectory(), "serf"));

        Assert.Equal("agent", Resolve("CONSUL_FAST_DEV", ""));
        Assert.Equal(Default, Resolve("CONSUL_FAST_DEV", "true"));
    }

    [Fact]
    public void Data_directory_with_state_turns_dev_mode_off()
    {
        Directory.CreateDirectory(Path.Combine(_directory, "raft"));

        Assert.Equal("agent", Resolve("CONSUL_FAST_DATA_DIR", _directory));
        Assert.Contains("because of data_dir in environment", Assert.Single(_notices), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("CONSUL_FAST_LOG_LEVEL", "warn")]
    [InlineData("CONSUL_FAST_SERVER", "true")]
    [InlineData("CONSUL_FAST_BOOTSTRAP_EXPECT", "0")]
    public void Empty_data_directory_without_a_cluster_is_rejected(string variable, string value)
    {
        WriteDataDirectory();

        string error = Assert.Throws<ConfigException>(() => Resolve(variable, value)).Message;

        Assert.Contains("would have no leader", error, StringComparison.Ordinal);
        Assert.Contains("CONSUL_FAST_DEV=false", error, StringComparison.Ordinal);
        Assert.Equal("agent -print-config", Resolve(variable, value, "-print-config"));
    }

    [Theory]
    [InlineData("CONSUL_FAST_DEV", "false")]
    [InlineData("CONSUL_FAST_BOOTSTRAP", "true")]
    [InlineData("CONSUL_FAST_BOOTSTRAP_EXPECT", "3")]
    [InlineData("CONSUL_FAST_RETRY_JOIN", "s1")]
    [InlineData("CONSUL_FAST_HCL", "start_join = [\"s1\"]")]
    [InlineData("CONSUL_FAST_AUTO_CONFIG_ENABLED", "true")]
    public void Empty_data_directory_is_accepted_with_a_cluster_or_a_confirmation(string variable, string value)
    {
        WriteDataDirectory();

        Assert.Equal("agent", Resolve(variable, value));
    }

    [Fact]
    public void State_is_found_on_the_volume_that_overrides_the_file()
    {
        WriteDataDirectory();
        string volume = Path.Combine(_directory, "volume");
        Directory.CreateDirectory(Path.Combine(volume, "serf"));

        Assert.Equal("agent", Resolve("CONSUL_DATA_DIR", volume));
    }

    private string WriteDataDirectory()
    {
        string data = Path.Combine(_directory, "data");
        File.WriteAllText(Path.Combine(_directory, "server.hcl"), $"data_dir = \"{data}\"");
        return data;
    }

    private string Resolve(string variable, string value, params string[] flags)
    {
        var variables = new Dictionary<string, string>
        {
            ["CONSUL_FAST_IMAGE"] = "standard",
            ["CONSUL_CONFIG_DIR"] = _directory,
            [variable] = value,
        };
        ConfigEnvironment environment = ConfigEnvironment.ForHost(variables) with
        {
            IsOnVolume = static path => Path.GetFileName(path) == "volume",
        };
        return string.Join(' ', DefaultCommand.Resolve(environment, flags, _notices.Add));
    }
}
