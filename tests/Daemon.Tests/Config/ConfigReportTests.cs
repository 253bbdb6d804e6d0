using Consul.Fast.Daemon.Tests.Cli;

namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>Tests <c>-validate</c>, <c>-strict</c> and <c>-print-config</c>.</summary>
public sealed class ConfigReportTests : IDisposable
{
    private const string Pem = "-----BEGIN EC PRIVATE KEY-----\ns3cret\n-----END EC PRIVATE KEY-----";

    private readonly string _folder = Directory.CreateTempSubdirectory("consul-fast-report-").FullName;
    private readonly Dictionary<string, string> _variables = [];

    public ConfigReportTests() => Write("a.hcl", "data_dir = \"/tmp/consul-fast-none\" bind_addr = \"127.0.0.1\"");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("ui = true", "The 'ui' field is deprecated")]
    [InlineData("cloud { a = 1 }", "cloud has no effect")]
    [InlineData("ports { grpc_tls = 8503 }", "ports.grpc_tls stays closed")]
    [InlineData("""check { name = "a" tcp = "localhost:1" interval = "1ms" }""", "check has interval below minimum: check=a")]
    [InlineData("""service { name = "a" check { ttl = "1s" deregister_critical_service_after = "1s" } }""", "deregister interval below")]
    [InlineData("""watches = [{ type = "nodes" handler = "true" }]""", "The 'handler' field in watches has been deprecated")]
    public async Task Validate_prints_the_warnings_of_a_start(string hcl, string warning)
    {
        CliRun run = await RunAgent("-validate", $"-hcl={hcl}");
        Assert.Contains(warning, run.Error, StringComparison.Ordinal);
        Assert.Equal((0, "Configuration is valid!\n"), (run.Exit, run.Out));
    }

    [Theory]
    [InlineData("acl.conf", "acl { enabled = true }", "acl.conf")]
    [InlineData("b.hcl", "raft_logstore { backend = \"wal\" }", "key raft_logstore")]
    [InlineData("b.hcl", "license_path = \"a\"", "key license_path")]
    [InlineData("b.hcl", "ae_interval = \"1s\"", "key ae_interval")]
    [InlineData("b.hcl", "partition = \"blue\"", "key partition")]
    [InlineData("b.hcl", "read_replica = true", "key read_replica")]
    [InlineData("b.hcl", "http_config { idle_timeout = \"1s\" }", "key http_config.idle_timeout")]
    public async Task Strict_fails_on_ignored_input(string file, string text, string name)
    {
        Write(file, text);
        Assert.Equal((0, 0), ((await RunAgent("-validate")).Exit, (await CliRun.Create("validate", _folder)).Exit));
        foreach (CliRun run in (CliRun[])[await RunAgent("-validate", "-strict"), await CliRun.Create("validate", "-strict", _folder)])
        {
            Assert.Equal((1, ""), (run.Exit, run.Out));
            Assert.Contains($"{name} is ignored", run.Error, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Strict_accepts_other_warnings_and_files_that_are_in_use()
    {
        foreach (string file in (string[])["ca.pem", "token", "intro.jwt"]) Write(file, "x");
        Write("consul.env", "");
        Write("b.hcl", """ui = true partition = "default" auto_config { intro_token_file = "${config_dir}/intro.jwt" }""");
        _variables["CONSUL_FAST_ACL_TOKEN_FILE"] = $"{_folder}/token";
        Assert.Equal(0, (await RunAgent("-validate", "-strict")).Exit);
        _variables["CONSUL_FAST_ACL_ENABLD"] = "true";
        Assert.Equal(1, (await RunAgent("-validate", "-strict")).Exit);
    }

    [Fact]
    public async Task Print_config_shows_sources_and_overridden_values()
    {
        Write("b.hcl", """acl_token = "a" acl { default_policy = "allow" } retry_join = ["f"] node_meta { a = "1" b = "1" }""");
        _variables["CONSUL_FAST_ACL_DEFAULT_POLICY"] = "deny";
        _variables["CONSUL_FAST_NODE_META__a"] = "2";
        CliRun run = await RunAgent(
            "-print-config", "-node-meta=a:3", "-retry-join=g", "-set=acl.tokens.default=b", "-set=service.name=web", "-set=service.port=80");
        Assert.Equal(
            """
            acl.default_policy = "deny"  # environment variable CONSUL_FAST_ACL_DEFAULT_POLICY
              overrides "allow"  # file b.hcl
            acl.tokens.default = "<hidden>"  # flag -set acl.tokens.default
              overrides "<hidden>"  # file b.hcl, as acl_token
            bind_addr = "127.0.0.1"  # file a.hcl
            data_dir = "/tmp/consul-fast-none"  # file a.hcl
            node_meta.a = "3"  # flag -node-meta
              overrides "2"  # environment variable CONSUL_FAST_NODE_META__a
              overrides "1"  # file b.hcl
            node_meta.b = "1"  # file b.hcl
            retry_join[0] = "g"  # flag -retry-join
            retry_join[1] = "f"  # file b.hcl
            services[0] = {"name":"web","port":80}  # flag -set service.name, flag -set service.port

            """,
            run.Out.Replace(_folder + "/", "", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("pretty")]
    [InlineData("json")]
    public async Task Print_config_shows_the_sources_of_an_invalid_configuration(string format)
    {
        Write("b.hcl", "server = true bootstrap_expect = 3");
        _variables["CONSUL_FAST_SERVER"] = "false";
        CliRun run = await RunAgent("-print-config", $"-format={format}");
        Assert.Equal((1, "==> 'bootstrap_expect > 0' requires 'server = true'\n"), (run.Exit, run.Error));
        Assert.Contains("environment variable CONSUL_FAST_SERVER", run.Out, StringComparison.Ordinal);
        Assert.Contains("b.hcl", run.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("KEY_FILE", Pem, "key_file")]
    [InlineData("KEY_FILE_FILE", "@/key.pem", "key_file")]
    [InlineData("CERT_FILE", "-----BEGIN CERTIFICATE----- a -----END CERTIFICATE----- " + Pem, "cert_file")]
    [InlineData("TLS_HTTPS_KEY_FILE", "LS0tLS1CRUdJTiBQs3cret", "tls.https.key_file")]
    [InlineData("AUTO_RENEW_ISSUER_FILE", Pem, "auto_renew.issuer_file")]
    public async Task Private_key_in_place_of_a_path_is_never_printed(string variable, string value, string key)
    {
        Write("key.pem", Pem);
        _variables[$"CONSUL_FAST_{variable}"] = value.Replace("@", _folder, StringComparison.Ordinal);
        foreach (string flag in (string[])["-validate", "-print-config"])
        {
            CliRun run = await RunAgent(flag);
            Assert.Equal(1, run.Exit);
            Assert.StartsWith($"==> {key} contains PEM text instead of a path", run.Error, StringComparison.Ordinal);
            Assert.DoesNotContain("s3cret", run.Out + run.Error, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Command_does_not_print_a_private_key_in_place_of_a_path()
    {
        Write("cert.pem", "");
        CliRun run = await CliRun.Create(["members", $"-client-cert={_folder}/cert.pem"], new() { ["CONSUL_CLIENT_KEY"] = Pem });
        Assert.Contains("<PEM text instead of a path>", run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("CONSUL_DATACENTER", "dc2")]
    [InlineData("CONSUL_FAST_ACL_TOKENS_INITIAL_MANAGEMENT", "${TOKEN}")]
    [InlineData("CONSUL_FAST_RETRY_JOIN", "10.0.0.1 # a server")]
    public async Task Strict_fails_on_a_near_miss(string variable, string value)
    {
        _variables[variable] = value;
        Assert.Equal(0, (await RunAgent("-validate")).Exit);
        CliRun run = await RunAgent("-validate", "-strict");
        Assert.Equal(1, run.Exit);
        Assert.Contains($"environment variable {variable} is ignored\n", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Variable_that_leaves_acls_off_fails_the_validation()
    {
        _variables["CONSUL_ACL_ENABLED"] = "true";
        CliRun run = await RunAgent("-validate");
        Assert.Equal(1, run.Exit);
        Assert.Contains("==> environment variable CONSUL_ACL_ENABLED is not a setting", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-strict", "-strict requires -validate")]
    [InlineData("-format=json", "-format requires -print-config")]
    [InlineData("-print-config -format=yaml", "-format must be pretty or json")]
    [InlineData("-print-config -validate", "-print-config and -validate are mutually exclusive")]
    [InlineData("-set encrypt s3cret", "failed to parse flag -set: key=value is expected, such as acl.enabled=true")]
    public async Task Misused_flag_is_rejected(string flags, string error) =>
        Assert.Equal(new CliRun(1, "", $"==> {error}\n"), await RunAgent(flags.Split(' ')));

    private Task<CliRun> RunAgent(params string[] flags) => CliRun.Create(["agent", $"-config-dir={_folder}", .. flags], _variables);

    private void Write(string name, string text) => File.WriteAllText(Path.Combine(_folder, name), text);
}
