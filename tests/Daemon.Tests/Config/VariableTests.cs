using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Origins;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Storage.Records;
using CsCheck;

namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>The names and values of variables and <c>-set</c>. <see cref="EverySourceTests"/> sets every key by itself.</summary>
public sealed class VariableTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("consul-fast-variables-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("SERVICE__NAME=web", "SERVICE__CHECK__TCP=a:1", "SERVICE__CHECK__INTERVAL=1s")]
    [InlineData("""SERVICE={"Name":"web","Check":{"Interval":"1s","TCP":"b:2"}}""", "SERVICE_CHECK_TCP=a:1")]
    [InlineData("-set=service.check.tcp=a:1", """-set=service={"name":"web","check":{"interval":"1s"}}""")]
    public void Several_assignments_define_one_service(params string[] inputs)
    {
        ServiceDefinition service = Assert.Single(Load(inputs).Config.ServiceDefinitions);
        CheckType check = Assert.Single(service.Checks!)!;
        Assert.Equal(("web", "a:1", 1_000_000_000), (service.Name, check.Tcp, check.IntervalNs));
    }

    [Theory]
    [InlineData("SERVICE_CONNECT_SIDECAR_SERVICE_CHECK_TCP", "service.connect.sidecar_service.check.tcp", false)]
    [InlineData("ACL__TOKENS_AGENT_FILE", "acl.tokens.agent", true)]
    [InlineData("AUTO_CONFIG_INTRO_TOKEN_FILE", "auto_config.intro_token_file", false)]
    [InlineData("CHECK_OUTPUT_MAX_SIZE", "check_output_max_size", false)]
    [InlineData("CHECK__HEADER__Accept", "check.header.Accept", false)]
    [InlineData("NODE_META__a_FILE", "node_meta.a_FILE", false)]
    [InlineData("NODE_META_a_FILE", "node_meta.a", true)]
    public void Name_is_resolved(string name, string path, bool isFile)
    {
        VariableMeaning meaning = VariableNames.Resolve(name)!;
        Assert.Equal((path, isFile), (meaning.Path.ToString(), meaning.IsFile));
    }

    [Theory]
    [InlineData("PORTS__HTTP=1", "PORTS_HTTP=2")]
    [InlineData("HTTP_PORT=1", "PORTS__HTTP=2")]
    [InlineData("PORTS_HTTP=1", "HTTP_PORT_FILE=/none")]
    [InlineData("HCL=ports { http = 1 }", "HCL_FILE=/none")]
    public void Second_variable_for_a_key_is_reported(string winner, string loser)
    {
        AgentConfig config = Load(winner, loser).Config;
        Assert.Equal(1, config.Ports.Http);
        Assert.Equal($"environment variable CONSUL_FAST_{loser.Split('=')[0]}", Assert.Single(config.IgnoredSources));
    }

    [Theory]
    [InlineData(true, "OPTS EXTRA_ARGS HOME USER UID BIN MODE REPO SHA256 DOWNLOAD_URL INSTALL_DIR ENV_FILE SERVER_COUNT")]
    [InlineData(false, "RETRY_JION DATADIR BNID CONFIG ENCRYPT_KEY TLS_CERTIFICATE NODE_NAEM_FILE PORTS__WEB PORTS_HTTP HCL_FILE")]
    public void Only_variables_that_resemble_no_setting_are_unrelated(bool expected, string names) =>
        Assert.All(names.Split(' '), name => Assert.Equal(expected, EnvironmentSource.IsUnrelated(EnvironmentSource.Prefix + name)));

    [Fact]
    public void Variables_of_Kubernetes_and_of_the_tests_change_nothing()
    {
        LoadedConfig loaded = Load(
            "SERVICE_PORT=8500", "SERVICE_HOST=10.96.0.1", "SERVICE_PORT_FILE=1", "DNS_PORT=udp://10.96.0.1:53", "NODE_META_SERVICE_PORT=1",
            "BINARY=x", "REQUIRE_PEERS=1", "PEER_CONSUL=x", "TEST_RESULTS=x", "CHAOS_MINUTES=1", "FAULT_MINUTES=1", "PLATFORM=portable");
        Assert.Equal(ConfigText.Dump(Load().Config), ConfigText.Dump(loaded.Config));
        Assert.Empty(Load("SERVICE_NAME=web", "SERVICE__PORT=80", "SERVICE_PORT=8500").Warnings);
        Assert.EndsWith(
            "(use CONSUL_FAST_SERVICE__PORT)", Assert.Single(Load("SERVICE_NAME=web", "SERVICE_PORT=80").Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a b,  c\r", "a", "b", "c")]
    [InlineData("\"a b\"\r", "a", "b")]
    [InlineData("\"a\", 'b'", "a", "b")]
    [InlineData("'[\"a\",\"b\"]'", "a", "b")]
    [InlineData("[::1]:8301 b", "[::1]:8301", "b")]
    [InlineData("provider=vsphere tag_name=\"x y\",b", "provider=vsphere tag_name=\"x y\"", "b")]
    [InlineData("{{ GetInterfaceIP \"eth0\" }}", "10.1.2.3")]
    [InlineData("\"\"\r")]
    public void Join_addresses_are_split(string text, params string[] expected)
    {
        Assert.Equal(expected, Load($"RETRY_JOIN={text}").Config.Join.RetryLan);
        Assert.Equal(["z", .. expected], Load("-set=retry_join=z", $"-set=retry_join={text}").Config.Join.RetryLan);
    }

    [Fact]
    public void Join_flag_with_several_addresses_is_explained() =>
        Assert.StartsWith("retry_join has an entry with white space", Assert.Single(Load("-retry-join=a b").Warnings), StringComparison.Ordinal);

    [Theory]
    [InlineData("RETRY_JOIN=a;b", "must be one plain address")]
    [InlineData("RETRY_JOIN=a:99999", "a port above 65535")]
    [InlineData("ACL_TOKEN_FILE=@/token", "several lines, which are used as one secret")]
    public void Value_that_cannot_work_causes_a_warning(string input, string warning)
    {
        File.WriteAllText($"{_folder}/token", "a\nb\n");

        Assert.EndsWith(warning, Assert.Single(Load(input.Replace("@", _folder, StringComparison.Ordinal)).Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Only_enclosing_quotes_and_line_endings_are_removed()
    {
        AgentConfig config = Load("ACL_ENABLED=\"true\"\r", "CHECK_BODY='\"a\"'", "CHECK_NOTES=\"a\" \"b\"", "CHECK_ARGS=sh,-c,echo 'a b'").Config;
        CheckType check = Assert.Single(config.CheckDefinitions);
        Assert.Equal((true, "\"a\"", "\"a\" \"b\""), (config.Acl.Enabled, check.Body, check.Notes));
        Assert.Equal(["sh", "-c", "echo 'a b'"], check.ScriptArgs);
    }

    [Fact]
    public void Existing_data_directory_with_a_carriage_return_does_not_move()
    {
        var setup = new ConfigSetup { Variables = { ["CONSUL_FAST_DATA_DIR"] = $"{_folder}/data\r" } };
        Assert.Equal($"{_folder}/data", setup.Load().Config.Node.DataDir);
        Directory.CreateDirectory($"{_folder}/data\r");
        Assert.Equal($"{_folder}/data\r", setup.Load().Config.Node.DataDir);
    }

    [Theory]
    [InlineData("-set=acl.enabld=true", "flag -set acl.enabld: invalid config key (did you mean enabled?)")]
    [InlineData("-set=acl.enabled=yes", "flag -set acl.enabled: invalid value \"yes\"")]
    [InlineData("-set=acl.=1", "a segment of the key is empty")]
    [InlineData("-set=services.name=web", "services can only be set as a whole")]
    [InlineData("-set=encrypt:s3cret==", "key=value is expected")]
    [InlineData("ACL_INITIAL_TOKENS_AGENT=s3cret", "name:value is expected")]
    [InlineData("HCL=encrypt = s3cretXbQJ0gPvMd9o7yrg==", "Unknown token: 1:11 IDENT <hidden>")]
    [InlineData("HCL=acl_token \"s3cret12-3456-7890-abcd-ef1234567890\"", "key 'acl_token <hidden>' expected")]
    [InlineData("ENCRYPT_FILE=s3cret", "CONSUL_FAST_ENCRYPT_FILE: no such file or directory")]
    [InlineData("ENCRYPT_FILE=@", "CONSUL_FAST_ENCRYPT_FILE: is a directory")]
    [InlineData("ENCRYPT_FILE=@/empty", "CONSUL_FAST_ENCRYPT_FILE: the file is empty")]
    [InlineData("ACL_ENABLED_FILE=@/value", "CONSUL_FAST_ACL_ENABLED_FILE: invalid value in the file")]
    public void Invalid_input_is_explained_without_its_secret(string input, string expected)
    {
        File.WriteAllText($"{_folder}/empty", "\n");
        File.WriteAllText($"{_folder}/value", "s3cret");
        string message = Assert.Throws<ConfigException>(() => Load(input.Replace("@", _folder, StringComparison.Ordinal))).Message;
        Assert.Contains(expected, message, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ENCRYPT=s3cretXbQJ0gPvMd9o7yrg==")]
    [InlineData("ACL_MASTER_TOKEN=s3cret")]
    [InlineData("ACL_TOKENS_AGENT_RECOVERY=s3cret")]
    [InlineData("ACL_INITIAL_TOKENS_DNS=n1:s3cret")]
    [InlineData("""ACL={"tokens":{"dns":"s3cret"}}""")]
    [InlineData("HCL=acl_token = \"s3cret\"")]
    [InlineData("""SERVICES=[{"name":"a","connect":{"sidecar_service":{"token":"s3cret"}}}]""")]
    [InlineData("CHECK_HTTP=http://user:s3cret@localhost/")]
    [InlineData("CHECK__HEADER__Authorization=s3cret")]
    [InlineData("RETRY_JOIN=provider=vsphere password=s3cret")]
    [InlineData("""CONNECT_CA_CONFIG={"PrivateKey":"s3cret","auth_method":{"params":{"secret_id":"s3cret"}}}""")]
    [InlineData("""WATCHES=[{"type":"nodes","token":"s3cret"}]""")]
    [InlineData("""UI_CONFIG_METRICS_PROXY_ADD_HEADERS=[{"name":"a","value":"s3cret"}]""")]
    public void Secret_is_withheld_and_hidden(string variable)
    {
        LoadedConfig loaded = Load(variable);
        Assert.Equal($"CONSUL_FAST_{variable.Split('=')[0]}", Assert.Single(loaded.SecretVariables));
        string shown = string.Concat(SettingOrigins.Trace(loaded).Select(static each => each.Key + GoValueText.Format(each.Value.Redacted)));
        Assert.Contains("hidden", shown.Replace("***", "hidden", StringComparison.Ordinal), StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", shown, StringComparison.Ordinal);
    }

    [Fact]
    public void Overridden_secret_is_withheld_too() =>
        Assert.Equal(2, Load("ACL_TOKENS_AGENT=a", "ACL__TOKENS__AGENT=b", "-set=acl.tokens.agent=c").SecretVariables.Count);

    [Fact]
    public void Other_variables_are_not_withheld() => Assert.Empty(Load(
        "ACL_TOKEN_TTL=1s", "KEY_FILE=k", "AUTO_CONFIG_INTRO_TOKEN_FILE=t", "HCL=acl { enabled = true }", "NODE_META=key:a",
        """WATCHES=[{"type":"key","key":"a"}]""", "RETRY_JOIN=a,provider=vsphere tag_name=b").SecretVariables);

    [Fact]
    public void Reload_reports_only_edits_that_are_overridden()
    {
        string file = $"{_folder}/a.hcl";
        string[] inputs = [$"-config-file={file}", "ACL_TOKEN=a", "-log-level=WARN", "-datacenter=a"];
        File.WriteAllText(file, "acl { tokens { default = \"b\" } } datacenter = \"b\"");
        LoadedConfig startup = Load(inputs);
        File.WriteAllText(file, "acl { tokens { default = \"c\" } } datacenter = \"b\" log_level = \"INFO\" domain = \"d\"");
        Assert.Equal(
            [
                $"acl.tokens.default has changed in file {file}, but environment variable CONSUL_FAST_ACL_TOKEN overrides it",
                $"log_level has changed in file {file}, but flag -log-level overrides it",
            ],
            SettingOrigins.DescribeOverriddenEdits(startup, Load(inputs)));
    }

    [Fact]
    public void Arbitrary_assignments_load_or_are_rejected()
    {
        string[] names = ["acl", "acl.tokens", "node_meta", "retry_join", "service.check", "check.header", "audit.sink", "watches", "cloud"];
        Gen<string> values = Pick("\"", "'", "[", "]", "{", "{}", "[null]", """{"a":null}""", """{"a":[1]}""", ",", ":", " ", "\r", "a", "=")
            .Array[0, 3].Select(static parts => string.Concat(parts));
        Gen.Select(Pick(names), Pick("", "", ".", ".a", ".a.path", "..", ".1"), values).Holds((name, suffix, value) =>
        {
            foreach (string input in (string[])[$"-set={name}{suffix}={value}", $"{VariableNames.Format(name + suffix)}={value}"])
            {
                if (Record.Exception(() => SettingOrigins.Trace(Load(input))) is { } ex) Assert.IsType<ConfigException>(ex);
            }
        }, rounds: 500);

        static Gen<string> Pick(params string[] items) => Gen.Int[0, items.Length - 1].Select(index => items[index]);
    }

    /// <param name="inputs">Flags, and variables as <c>NAME=value</c> without their prefix.</param>
    private static LoadedConfig Load(params string[] inputs)
    {
        var setup = new ConfigSetup();
        foreach (string[] pair in inputs.Where(static input => input[0] != '-').Select(static input => input.Split('=', 2)))
            setup.Variables[EnvironmentSource.Prefix + pair[0]] = pair[1];
        return setup.Load([.. ConfigSetup.ServerFlags, .. inputs.Where(static input => input[0] == '-')]);
    }
}
