using System.Diagnostics;
using Consul.Fast.Daemon.Config;

namespace Consul.Fast.Daemon.Tests.Config;

public sealed class PrecedenceTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("consul-fast-config-").FullName;
    private readonly ConfigSetup _setup = new();

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Later_files_override_earlier_files_in_lexical_order()
    {
        Write("b.hcl", "datacenter = \"b\"\nnode_meta { x = \"b\", z = \"b\" }\nretry_join = [\"b\"]");
        Write("B.json", """{"datacenter":"B","node_meta":{"x":"B","y":"B"},"retry_join":["B"]}""");
        Write("empty.hcl", "");
        Write("skip.txt", "not read");
        Directory.CreateDirectory(Path.Combine(_folder, "sub.hcl"));
        LoadedConfig loaded = Load($"-config-dir={_folder}");
        Assert.Equal("b", loaded.Config.Node.Datacenter);
        Assert.Equal(["x=b", "y=B", "z=b"], loaded.Config.Node.Meta.Select(static pair => $"{pair.Key}={pair.Value}"));
        Assert.Equal(["B", "b"], loaded.Config.Join.RetryLan);
        string skipped = Path.Combine(_folder, "skip.txt");
        Assert.Contains($"skipping file {skipped}, extension must be .hcl or .json, or config format must be set", loaded.Warnings);
    }

    [Fact]
    public void Named_file_with_an_unknown_extension_is_an_error()
    {
        Write("acl.conf", "acl { enabled = true }");
        string file = Path.Combine(_folder, "acl.conf");
        Assert.StartsWith(
            $"file {file} has unknown extension",
            Assert.Throws<ConfigException>(() => Load($"-config-file={file}", "-api-version=1.21")).Message, StringComparison.Ordinal);
        Assert.True(Load($"-config-file={file}", "-api-version=1.21", "-config-format=hcl").Config.Acl.Enabled);
        Assert.False(Load($"-config-dir={_folder}", "-api-version=1.21").Config.Acl.Enabled);
        Assert.StartsWith($"file {file} has unknown extension", Load($"-config-file={file}").Config.StartError, StringComparison.Ordinal);
        Assert.Null(Load($"-config-file={_folder}").Config.StartError);
    }

    [Fact]
    public async Task Named_pipe_with_settings_prevents_the_start()
    {
        string pipe = $"{_folder}/settings";
        using (Process make = Process.Start("mkfifo", [pipe])) await make.WaitForExitAsync();
        using Process writer = Process.Start("timeout", ["60", "sh", "-c", "echo 'acl { enabled = true }' > \"$0\"", pipe]);
        Assert.Contains("has unknown extension", Load($"-config-file={pipe}").Config.StartError, StringComparison.Ordinal);
        await writer.WaitForExitAsync();
    }

    [Fact]
    public void Empty_placeholder_does_not_prevent_the_start()
    {
        Write("empty", "");
        Assert.Null(Load($"-config-file={_folder}/empty", "-config-file=/dev/null").Config.StartError);
    }

    [Fact]
    public void Flags_override_the_environment_which_overrides_files()
    {
        Write("a.hcl", "datacenter = \"file\"\ndomain = \"file\"\nlog_level = \"TRACE\"\nports { http = 1 }\nperformance { raft_multiplier = 2 }");
        _setup.Variables["CONSUL_FAST_DATACENTER"] = "env";
        _setup.Variables["CONSUL_FAST_DOMAIN"] = "env";
        _setup.Variables["CONSUL_FAST_PORTS__HTTP"] = "2";
        _setup.Variables["CONSUL_FAST_PERFORMANCE__RAFT_MULTIPLIER"] = "1";
        AgentConfig config = Load($"-config-file={_folder}", "-datacenter=flag").Config;
        Assert.Equal(("flag", "env.", "TRACE", 2, 1), (config.Node.Datacenter, config.Dns.Domain, config.Logging.Level, config.Ports.Http, config.Raft.Multiplier));
    }

    [Fact]
    public void Hcl_overrides_flags() => Assert.Equal("hcl", Load("-datacenter=flag", "-hcl=datacenter = \"hcl\"").Config.Node.Datacenter);

    [Fact]
    public void Flag_values_come_first_in_top_level_lists_and_last_in_nested_lists()
    {
        Write("a.hcl", "retry_join = [\"file\"]\nhttp_config { allow_write_http_from = [\"10.0.0.0/8\"] }");
        _setup.Variables["CONSUL_FAST_RETRY_JOIN"] = "env1, env2";
        AgentConfig config = Load($"-config-file={_folder}", "-retry-join=f1", "-retry-join=f2", "-allow-write-http-from=127.0.0.0/8").Config;
        Assert.Equal(["f1", "f2", "env1", "env2", "file"], config.Join.RetryLan);
        Assert.Equal(["10.0.0.0/8", "127.0.0.0/8"], config.Http.AllowWriteFrom.Select(static network => network.ToString()));
    }

    [Fact]
    public void Variables_named_after_flags_work_and_can_select_files()
    {
        Write("a.hcl", "node_name = \"from-file\"");
        _setup.Variables["CONSUL_FAST_CONFIG_DIR"] = _folder;
        _setup.Variables["CONSUL_FAST_DEV"] = "1";
        _setup.Variables["CONSUL_FAST_NODE_META"] = "a:1,b:2";
        _setup.Variables["CONSUL_FAST_SERVICES"] = """[{"name":"web","port":80}]""";
        _setup.Variables["CONSUL_FAST_HCL"] = "log_level = \"WARN\"";
        _setup.Variables["CONSUL_FAST_HTTP_CONFIG__RESPONSE_HEADERS"] = """{"X-A":"b"}""";
        AgentConfig config = _setup.Load().Config;
        Assert.True(config.Node.DevMode);
        Assert.Equal(("from-file", "WARN"), (config.Node.Name, config.Logging.Level));
        Assert.Equal(2, config.Node.Meta.Count);
        Assert.Equal(("web", 80), (config.ServiceDefinitions[0].Name, config.ServiceDefinitions[0].Port));
        Assert.Equal(KeyValuePair.Create("X-A", "b"), Assert.Single(config.Http.ResponseHeaders));
    }

    [Fact]
    public void Map_entries_can_be_set_by_individual_variables()
    {
        _setup.Variables["CONSUL_FAST_NODE_META"] = "a:1,b:2";
        _setup.Variables["CONSUL_FAST_NODE_META__b"] = "3";
        _setup.Variables["CONSUL_FAST_NODE_META__Rack"] = "4:5";
        _setup.Variables["CONSUL_FAST_HTTP_CONFIG__RESPONSE_HEADERS__X-Frame-Options"] = "DENY";
        LoadedConfig loaded = Load();
        Assert.Equal(["Rack=4:5", "a=1", "b=3"], loaded.Config.Node.Meta.Select(static pair => $"{pair.Key}={pair.Value}").Order(StringComparer.Ordinal));
        Assert.Equal(KeyValuePair.Create("X-Frame-Options", "DENY"), Assert.Single(loaded.Config.Http.ResponseHeaders));
        Assert.DoesNotContain(loaded.Warnings, static warning => warning.Contains("CONSUL_FAST", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("CONSUL_FAST_SOMETHING")]
    [InlineData("CONSUL_FAST_PORTS__NOWHERE")]
    [InlineData("CONSUL_FAST_NODE_META__", " (did you mean CONSUL_FAST_NODE_META?)")]
    [InlineData("CONSUL_FAST_datacenter", " (did you mean CONSUL_FAST_DATACENTER?)")]
    [InlineData("CONSUL_FAST_DATADIR", " (did you mean CONSUL_FAST_DATA_DIR?)")]
    public void Unknown_variable_produces_a_warning(string name, string hint = "")
    {
        _setup.Variables[name] = "x";
        _setup.Variables["CONSUL_HTTP_ADDR"] = "127.0.0.1:1";
        Assert.Equal([$"environment variable {name}: invalid config key{hint}"],
            Load("-dev").Warnings.Where(static warning => warning.Contains("environment", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("CONSUL_FAST_SERVER", "yes", "failed to parse environment variable CONSUL_FAST_SERVER: invalid value \"yes\"; use true or false")]
    [InlineData("CONSUL_FAST_PORTS__HTTP", "x", "failed to parse environment variable CONSUL_FAST_PORTS__HTTP: invalid value \"x\"")]
    [InlineData("CONSUL_FAST_SERVICES", "[{},]", "failed to parse environment variable CONSUL_FAST_SERVICES: line 1, column 5: trailing comma before \"]\"")]
    [InlineData("CONSUL_FAST_SERVICES", "web", "failed to parse environment variable CONSUL_FAST_SERVICES: a JSON object or array is expected")]
    public void Invalid_variable_is_reported(string name, string value, string expected)
    {
        _setup.Variables[name] = value;
        Assert.Equal(expected, Assert.Throws<ConfigException>(() => Load()).Message);
    }

    [Fact]
    public void Missing_file_is_reported()
    {
        string path = Path.Combine(_folder, "none.hcl");
        Assert.Equal($"config: Open failed on {path}. open {path}: no such file or directory", Assert.Throws<ConfigException>(() => Load($"-config-file={path}")).Message);
    }

    [Fact]
    public void Format_flag_reads_every_file_and_is_checked()
    {
        Write("plain", "datacenter = \"plain\"");
        Assert.Equal("plain", Load($"-config-dir={_folder}", "-config-format=hcl").Config.Node.Datacenter);
        Assert.Equal(
            "config: -config-format must be either 'hcl' or 'json'",
            Assert.Throws<ConfigException>(() => Load("-config-format=yaml")).Message);
    }

    [Fact]
    public void Node_meta_flag_splits_at_the_first_colon()
    {
        AgentConfig config = Load("-node-meta=a:b:c", "-node-meta=d").Config;
        Assert.Equal(["a=b:c", "d="], config.Node.Meta.Select(static pair => $"{pair.Key}={pair.Value}"));
    }

    private LoadedConfig Load(params string[] flags) => _setup.Load([.. ConfigSetup.ServerFlags, .. flags]);

    private void Write(string name, string text) => File.WriteAllText(Path.Combine(_folder, name), text);
}
