using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Config;

namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>
/// Checks that empty values, which templates, scripts and Compose files produce for undefined variables, are treated as unset.
/// </summary>
public sealed class EmptyValueTests : IDisposable
{
    private const string Tokens = "acl { tokens { default = \"shared\", agent = \"own\" } }";
    private const string EmptyDefault = "acl { tokens { default = \"\" } }";

    private readonly string _folder = Directory.CreateTempSubdirectory("consul-fast-empty-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Empty_flags_count_as_not_set()
    {
        AgentConfig config = new ConfigSetup().Load(
            [.. ConfigSetup.ServerFlags, "-node=", "-datacenter=", "-http-port=", "-bootstrap=", "-retry-join=", "-node-meta=", "-config-file=", "-hcl="]).Config;
        Assert.Equal(("host", "dc1", 8500, false), (config.Node.Name, config.Node.Datacenter, config.Ports.Http, config.Server.Bootstrap));
        Assert.Empty(config.Join.RetryLan);
        Assert.Empty(config.Node.Meta);
    }

    [Fact]
    public void Empty_variables_count_as_not_set()
    {
        var setup = new ConfigSetup();
        foreach (string name in new[] { "NODE", "SERVER", "PORTS__HTTP", "SERVICES", "NODE_META__rack", "CONFIG_FILE", "DEV", "HCL", "CONFIG_FORMAT" })
        {
            setup.Variables[$"CONSUL_FAST_{name}"] = "";
        }

        LoadedConfig loaded = setup.Load(ConfigSetup.ServerFlags);
        Assert.Equal(("host", 8500, true), (loaded.Config.Node.Name, loaded.Config.Ports.Http, loaded.Config.Server.Enabled));
        Assert.Empty(loaded.Config.Node.Meta);
        Assert.Empty(loaded.Warnings);
    }

    /// <summary>A value from an earlier source is preserved. Empty strings inside definitions and maps are kept as they are.</summary>
    [Fact]
    public void Empty_strings_in_files_count_as_not_set()
    {
        AgentConfig config = ConfigSetup.Server(
            "node_name = \"n\"\nlog_level = \"WARN\"\nretry_interval = \"\"", "node_name = \"\"\nnode_meta { a = \"\" }\nsegments = []").Config;
        Assert.Equal(("n", "WARN"), (config.Node.Name, config.Logging.Level));
        Assert.Equal(TimeSpan.FromSeconds(30), config.Join.RetryIntervalLan);
        Assert.Equal(KeyValuePair.Create("a", ""), Assert.Single(config.Node.Meta));
    }

    [Theory]
    [InlineData("datacenter")]
    [InlineData("bind_addr")]
    public void Empty_essential_value_produces_a_warning(string key)
    {
        string[] flags = ["-server", "-data-dir=/tmp/consul-fast-none", $"-hcl={key} = \"\""];
        Assert.Equal([$"{key} is empty and is treated as unset"], new ConfigSetup().Load(flags).Warnings);
    }

    [Theory]
    [InlineData(Tokens, EmptyDefault, "", true)]
    [InlineData("acl_token = \"shared\"", EmptyDefault, "", true)]
    [InlineData("acl_token = \"shared\"", "acl_token = \"\"", "", true)]
    [InlineData(Tokens, "acl_token = \"\"", "shared", false)]
    [InlineData(EmptyDefault, Tokens, "shared", false)]
    [InlineData(EmptyDefault, "acl_token = \"shared\"", "shared", false)]
    [InlineData("", EmptyDefault, "", false)]
    public void Empty_default_token_in_a_file_clears_an_earlier_one(string first, string second, string expected, bool warns)
    {
        LoadedConfig loaded = WithFiles(first, second).Load(ConfigSetup.ServerFlags);

        Assert.Equal(expected, loaded.Config.Acl.Tokens.Default);
        string warning = $"the empty default token in file {_folder}/1.hcl clears the one that was set before";
        Assert.Equal(warns, loaded.Warnings.Contains(warning));
    }

    [Fact]
    public void Empty_variables_flags_and_other_tokens_clear_nothing()
    {
        ConfigSetup setup = WithFiles(Tokens, "acl { tokens { agent = \"\" } }");
        setup.Variables["CONSUL_FAST_ACL__TOKENS__DEFAULT"] = "";
        setup.Variables["CONSUL_FAST_HCL"] = EmptyDefault;

        AgentConfig config = setup.Load([.. ConfigSetup.ServerFlags, "-set=acl.tokens.default=", $"-hcl={EmptyDefault}"]).Config;

        Assert.Equal(("shared", "own"), (config.Acl.Tokens.Default, config.Acl.Tokens.Agent));
    }

    [Fact]
    public void Variable_overrides_an_empty_default_token()
    {
        ConfigSetup setup = WithFiles(Tokens, EmptyDefault);
        setup.Variables["CONSUL_FAST_ACL__TOKENS__DEFAULT"] = "variable";

        Assert.Equal("variable", setup.Load(ConfigSetup.ServerFlags).Config.Acl.Tokens.Default);
    }

    [Fact]
    public void Reload_clears_the_default_token()
    {
        LoadedConfig startup = WithFiles(Tokens).Load(ConfigSetup.ServerFlags);
        var tokens = new TokenStore();
        tokens.Load(startup.Config);

        tokens.Load(ConfigReload.Apply(startup, WithFiles(Tokens, EmptyDefault).Load(ConfigSetup.ServerFlags)));

        Assert.Equal(("", "own"), (tokens.User, tokens.Agent));
    }

    [Fact]
    public void Missing_value_error_mentions_the_skipped_file()
    {
        File.WriteAllText(Path.Combine(_folder, "agent.conf"), "data_dir = \"/x\"");
        string message = Assert.Throws<ConfigException>(() => new ConfigSetup().Load($"-config-dir={_folder}")).Message;
        Assert.StartsWith($"data_dir cannot be empty\nskipping file {_folder}/agent.conf, ", message, StringComparison.Ordinal);
        string file = Path.Combine(_folder, "agent.conf");
        Assert.Equal(
            [$"skipping file {file}, extension must be .hcl or .json, or config format must be set"],
            new ConfigSetup().Load($"-config-file={file}", "-data-dir=/y").Warnings);
        Assert.Equal("/x", new ConfigSetup().Load($"-config-file={file}", "-config-format=hcl").Config.Node.DataDir);
    }

    [Fact]
    public void Symlink_with_an_extension_to_a_file_without_one_is_read()
    {
        string target = Path.Combine(_folder, "rendered"), link = Path.Combine(_folder, "agent.hcl");
        File.WriteAllText(target, "data_dir = \"/x\"");
        File.CreateSymbolicLink(link, target);
        Assert.Equal("/x", new ConfigSetup().Load($"-config-file={link}").Config.Node.DataDir);
    }

    private ConfigSetup WithFiles(params string[] contents)
    {
        foreach ((int index, string content) in contents.Index()) File.WriteAllText($"{_folder}/{index}.hcl", content);
        return new ConfigSetup { Files = { _folder } };
    }
}
