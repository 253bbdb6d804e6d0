using Consul.Fast.Daemon.Cli;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Image;
using Consul.Fast.Daemon.Config.Origins;
using Consul.Fast.Daemon.Files;

namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>The conventions of HashiCorp's container image. In flags, <c>DIR</c> stands for the configuration directory.</summary>
public sealed class ImageTests : IDisposable
{
    private const string LocalConfig = "CONSUL_LOCAL_CONFIG";

    private readonly string _root = Directory.CreateTempSubdirectory("image-").FullName;
    private readonly string _directory;
    private readonly ConfigSetup _setup;

    public ImageTests()
    {
        _directory = Directory.CreateDirectory(Path.Combine(_root, "config")).FullName;
        _setup = new() { Variables = { ["CONSUL_FAST_IMAGE"] = "standard", ["CONSUL_CONFIG_DIR"] = _directory } };
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("", "a variable z")]
    [InlineData("-config-dir=DIR/", "a variable z")]
    [InlineData("-config-dir=DIR/../link", "a variable z")]
    [InlineData("-config-file=DIR/local.json", "a variable z")]
    [InlineData("-config-file=DIR/../other.json", "a variable z other")]
    [InlineData("-config-file=DIR/../other.json -config-dir=DIR", "other a variable z")]
    [InlineData("-config-file=DIR/../link/a.json", "variable z a")]
    public void Each_source_is_loaded_once_and_in_order(string flags, string expected)
    {
        Directory.CreateSymbolicLink(Path.Combine(_root, "link"), "config");
        foreach (string name in (string[])["a", "z", "../other"]) Write($"{name}.json", Join(Path.GetFileName(name)));
        _setup.Variables[LocalConfig] = Join("variable");

        Assert.Equal(expected, GetJoins(Load(flags)));
    }

    [Theory]
    [InlineData("new", "new", false)]
    [InlineData("old", "old new", true)]
    public void File_left_by_the_other_image_is_not_duplicated(string stored, string expected, bool warns)
    {
        Write("local.json", Join(stored));
        _setup.Variables[LocalConfig] = Join("new");

        LoadedConfig loaded = Load();

        Assert.Equal((expected, warns), (GetJoins(loaded), Warns(loaded, "delete the file")));
    }

    [Fact]
    public void Naming_one_file_does_not_hide_the_others()
    {
        Write("agent.conf", "server = true");
        Write("acl.hcl", "acl { enabled = true }");
        Write("ca.pem", "-----BEGIN CERTIFICATE-----");

        LoadedConfig loaded = Load("-config-file=DIR/agent.conf -config-format=hcl");

        Assert.True(loaded.Config.Acl.Enabled && loaded.Config.Server.Enabled);
        Assert.True(Warns(loaded, "loads the others too: acl.hcl"));
        Assert.Empty(loaded.Config.IgnoredSources);
    }

    [Theory]
    [InlineData("a.json", "variable a", "z.json")]
    [InlineData("local.json", "variable", "a.json, z.json")]
    [InlineData("host/", "variable host", "a.json, z.json")]
    [InlineData("host/host.json", "variable host", "a.json, z.json")]
    [InlineData("", "a variable z", null)]
    [InlineData("../other.json", "a variable z other", null)]
    public void Consul_agent_that_names_a_part_of_the_directory_loads_only_that(string path, string expected, string? omitted)
    {
        Directory.CreateDirectory(Path.Combine(_directory, "host"));
        foreach (string name in (string[])["a", "z", "host/host", "../other"]) Write($"{name}.json", Join(Path.GetFileName(name)));
        _setup.Variables[LocalConfig] = Join("variable");
        List<string> warnings = [];
        var files = new ImageFiles(new ImageVariables(_setup.Variables) { IsRunAsConsul = true }, warnings);

        IEnumerable<object?> joins = files.Read([$"{_directory}/{path}"], "", Assert.Fail)
            .SelectMany(static layer => (List<object?>)layer.Values["retry_join"]!);

        Assert.Equal(expected, string.Join(' ', joins));
        Assert.Equal(omitted, warnings.SingleOrDefault()?.Split("and not: ")[1]);
    }

    [Theory]
    [InlineData("CONSUL_BIND", "-bind=10.9.0.1", "bind_addr")]
    [InlineData("CONSUL_BIND", "--bind 10.9.0.1", "bind_addr")]
    [InlineData("CONSUL_CLIENT", "-client=10.9.0.1", "client_addr")]
    public void Flag_in_a_variable_overrides_files_and_the_interface_but_not_flags(string variable, string value, string key)
    {
        Write("z.hcl", "bind_addr = \"10.1.2.3\" client_addr = \"10.1.2.3\"");
        _setup.Variables[variable] = value;
        _setup.Variables[variable + "_INTERFACE"] = "missing";

        Assert.Equal("10.9.0.1", Load().Source[key]);
        Assert.Empty(Load().Config.IgnoredSources);
        Assert.Equal("127.0.0.1", Load("-bind=127.0.0.1 -client=127.0.0.1").Source[key]);
    }

    [Theory]
    [InlineData("0.0.0.0")]
    [InlineData("-bind=0.0.0.0")]
    [InlineData("-client=0.0.0.0 -ui")]
    public void Other_text_in_that_variable_is_reported_unless_a_flag_sets_the_address(string value)
    {
        _setup.Variables["CONSUL_CLIENT"] = value;

        LoadedConfig loaded = Load();

        Assert.Null(loaded.Source["client_addr"]);
        Assert.True(Warns(loaded, "must be one flag: -client=ADDRESS"));
        Assert.Contains("environment variable CONSUL_CLIENT", loaded.Config.IgnoredSources);
        Assert.Empty(Load("-client=0.0.0.0").Config.IgnoredSources);
    }

    [Fact]
    public void Missing_directory_is_reported_and_the_variable_still_applies()
    {
        Directory.Delete(_directory);
        _setup.Variables[LocalConfig] = """{"acl": {"enabled": true, "tokens": {"agent": "secret"}}}""";

        LoadedConfig loaded = Load();

        Assert.True(loaded.Config.Acl.Enabled);
        Assert.True(Warns(loaded, $"{_directory} does not exist"));
        Assert.Equal("environment variable CONSUL_CONFIG_DIR", Assert.Single(loaded.Config.IgnoredSources));
        Assert.Equal(LocalConfig, Assert.Single(loaded.SecretVariables));
        Assert.Contains($"environment variable {LocalConfig} is ignored", UnusedInput.Describe(LoadOutside().Config));
    }

    [Theory]
    [InlineData(LocalConfig, """{"acl": """, LocalConfig)]
    [InlineData(LocalConfig, """{"acls": {}}""", "invalid config key acls")]
    [InlineData("CONSUL_BIND_INTERFACE", "eth", "\"eth\" does not exist or has no IPv4 address; use one of: lo, eth0")]
    [InlineData("CONSUL_CLIENT_INTERFACE", "eth1", "CONSUL_CLIENT_INTERFACE: interface \"eth1\"")]
    public void Invalid_variable_is_an_error_in_an_image_and_a_warning_outside(string name, string value, string error)
    {
        _setup.Variables[name] = value;

        Assert.Contains(error, Assert.Throws<ConfigException>(() => Load()).Message, StringComparison.Ordinal);
        Write("unread.json", "invalid");
        Assert.True(Warns(LoadOutside(), $"{name}: ignored outside the container images"));
    }

    [Theory]
    [InlineData("CONSUL_BIND_INTERFACE", "bind_addr", "-bind")]
    [InlineData("CONSUL_CLIENT_INTERFACE", "client_addr", "-client")]
    public void Interface_overrides_files_but_not_flags(string variable, string key, string flag)
    {
        _setup.Interfaces.AddRange(
            ConfigSetup.Address("eth1", "2001:db8::1", 64), ConfigSetup.Address("eth1", "10.9.0.1", 24),
            ConfigSetup.Address("eth1", "10.9.0.2", 24));
        Write("z.hcl", "bind_addr = \"10.1.2.3\" client_addr = \"10.1.2.3\"");
        _setup.Variables[variable] = "eth1";
        Assert.Equal("10.9.0.1", Load("-config-dir=DIR").Source[key]);

        _setup.Variables[variable] = "missing";
        Assert.Equal("127.0.0.1", Load($"{flag}=127.0.0.1").Source[key]);
    }

    [Fact]
    public void Data_directory_has_a_default_except_in_dev_mode()
    {
        Assert.Equal("/consul/data", Load().Config.Node.DataDir);
        Assert.Empty(Load("-dev").Config.Node.DataDir);
        Assert.True(Warns(Load("-dev"), "dev mode stores nothing"));
        Assert.True(Warns(Load("-config-dir=DIR"), "has no configuration file"));
        _setup.Variables["CONSUL_DATA_DIR"] = "/other";
        Assert.Equal("/other", Load().Config.Node.DataDir);
    }

    [Theory]
    [InlineData("-data-dir=/flag", "/consul/data", "/flag", false)]
    [InlineData("-config-dir=DIR", "/consul/data /local", "/local", false)]
    [InlineData("-config-dir=DIR", "/consul/data", "/consul/data", true)]
    [InlineData("-config-dir=DIR", "", "/file", true)]
    [InlineData("-config-file=DIR/a.hcl", "/consul/data /file", "/file", false)]
    [InlineData("", "", "/local", false)]
    [InlineData("", "/consul/data /local", "/local", false)]
    [InlineData("", "/consul/data", "/consul/data", true)]
    public void Flag_selects_the_data_directory_and_files_prefer_a_volume(string flags, string volumes, string expected, bool warns)
    {
        Write("a.hcl", "data_dir = \"/file\"");
        _setup.Variables[LocalConfig] = """{"data_dir": "/local"}""";
        _setup.IsOnVolume = path => volumes.Split(' ').Contains(path);

        LoadedConfig loaded = Load($"-server {flags}");

        Assert.Equal(expected, loaded.Config.Node.DataDir);
        Assert.Equal(!_setup.IsOnVolume(expected), Warns(loaded, "is not on a volume"));
        Assert.Equal(warns, Warns(loaded, $"{LocalConfig} is ignored"));
        Assert.Equal(warns ? 1 : 0, loaded.Config.IgnoredSources.Count);
    }

    [Fact]
    public void Data_directory_of_a_named_file_moves_to_the_volume()
    {
        Write("../other.hcl", "data_dir = \"/opt/consul\"");
        _setup.IsOnVolume = static path => path == "/consul/data";

        Assert.Equal("/consul/data", Load("-config-file=DIR/../other.hcl").Config.Node.DataDir);
    }

    [Fact]
    public void Data_directory_in_use_does_not_move_to_a_new_volume()
    {
        Directory.CreateDirectory($"{_root}/own/serf");
        Write("a.hcl", $"data_dir = \"{_root}/own\"");
        _setup.IsOnVolume = static path => path == "/consul/data";

        Assert.Equal($"{_root}/own", Load().Config.Node.DataDir);
        Assert.Equal($"{_root}/own", Load("-config-dir=DIR").Config.Node.DataDir);
    }

    [Fact]
    public void File_form_of_the_variable_is_reported()
    {
        _setup.Variables[LocalConfig + "_FILE"] = "/run/secrets/config";

        Assert.Equal($"environment variable {LocalConfig}_FILE", Assert.Single(Load().Config.IgnoredSources));
    }

    [Fact]
    public void Memory_and_the_root_are_no_volumes()
    {
        Assert.False(ContainerVolumes.Contain("/dev/shm/consul"));
        Assert.False(ContainerVolumes.Contain("/missing/consul"));
    }

    [Fact]
    public void Cycle_of_links_is_an_error_only_in_a_configuration_file()
    {
        File.CreateSymbolicLink(Path.Combine(_directory, "config"), "config");
        Assert.Null(Load().Config.StartError);

        string link = File.CreateSymbolicLink(Path.Combine(_directory, "a.json"), "a.json").FullName;
        Write("named.json", "{}");
        var files = new ImageFiles(new ImageVariables(_setup.Variables) { IsRunAsConsul = true }, []);

        string expected = $"open {link}: too many levels of symbolic links";
        Assert.Contains(expected, Assert.Throws<ConfigException>(() => Load()).Message, StringComparison.Ordinal);
        files.Read([$"{_directory}/named.json"], "", Assert.Fail);
        Assert.Equal([link], files.Omitted);
        Assert.False(ContainerVolumes.Contain(link));
    }

    [Theory]
    [InlineData("standard", "consul kv get consul", "kv get consul")]
    [InlineData("helm", "/bin/consul members", "members")]
    [InlineData("standard", "consul-fast members", "members")]
    [InlineData("standard", "members", "members")]
    [InlineData(null, "consul members", "consul members")]
    public void Command_may_start_with_the_binary_in_an_image(string? image, string command, string expected) =>
        Assert.Equal(expected.Split(' '), ProgramName.SkipInImage(command.Split(' '), _ => image));

    private static string Join(string host) => $$"""{"retry_join": ["{{host}}"]}""";

    private static string GetJoins(LoadedConfig loaded) => string.Join(' ', (List<object?>)loaded.Source["retry_join"]!);

    private static bool Warns(LoadedConfig loaded, string text) =>
        loaded.Warnings.Any(warning => warning.Contains(text, StringComparison.Ordinal));

    private void Write(string name, string text) => File.WriteAllText(Path.Combine(_directory, name), text);

    private LoadedConfig Load(string flags = "") => _setup.Load(Array.ConvertAll(
        flags.Split(' ', StringSplitOptions.RemoveEmptyEntries), flag => flag.Replace("DIR", _directory, StringComparison.Ordinal)));

    private LoadedConfig LoadOutside()
    {
        _setup.Variables["CONSUL_FAST_IMAGE"] = "";
        return _setup.Load(ConfigSetup.ServerFlags);
    }
}
