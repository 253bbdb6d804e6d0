using Consul.Fast.Daemon.Cli;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Host;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Tests.Host;

public sealed class AgentCommandTests
{
    [Theory]
    [InlineData("-bogus", "flag provided but not defined: -bogus\nUsage:\n")]
    [InlineData("-bootstrap-expect=x", "invalid value \"x\" for flag -bootstrap-expect: strconv.Atoi: parsing \"x\": invalid syntax\nUsage:\n")]
    [InlineData("-dev=zz", "invalid boolean value \"zz\" for -dev: strconv.ParseBool: parsing \"zz\": invalid syntax\nUsage:\n")]
    public async Task Invalid_flag_prints_the_usage(string flag, string expected)
    {
        (int exitCode, _, string error) = await RunAsync(flag);
        Assert.Equal(1, exitCode);
        Assert.StartsWith(expected, error, StringComparison.Ordinal);
        Assert.EndsWith($"==> error parsing flags: {expected.Split('\n')[0]}\n", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(new[] { "encrypt=s3cret==" }, "==> Unexpected extra arguments: [encrypt=<hidden>]\n")]
    [InlineData(new[] { "x", "-dev" }, "==> Unexpected extra arguments: [x -dev]\n")]
    [InlineData(new[] { "-bind=127.0.0.1" }, "==> data_dir cannot be empty\n")]
    [InlineData(new[] { "-dev", "-log-level=zz" }, "==> Invalid log level: zz. Valid log levels are: [TRACE DEBUG INFO WARN ERR ERROR]\n")]
    [InlineData(new[] { "-dev", "-hcl=acl { default_policy = \"zz\" }" }, "==> unexpected ACL default policy value of \"zz\"\n")]
    [InlineData(new[] { "-dev", "-hcl=verify_outgoing = true" }, "==> VerifyOutgoing set, and no CA certificate provided! (set ca_file or ca_path)\n")]
    [InlineData(new[] { "-dev", "-hcl=ca_file = \"/none/ca.pem\"" }, "==> Error loading from /none/ca.pem: open /none/ca.pem: no such file or directory (correct ca_file)\n")]
    [InlineData(new[] { "-dev", "-protocol=4" }, "==> Protocol version '4' too high. Must be in range: [2, 3]\n")]
    [InlineData(new[] { "-dev", "-node-id=zz" }, "==> failed to setup node ID: specified NodeID is invalid: zz\n")]
    public async Task Invalid_configuration_exits_with_its_error(string[] flags, string expected)
    {
        (int exitCode, _, string error) = await RunAsync(flags);
        Assert.Equal((1, expected), (exitCode, error));
    }

    [Fact]
    public void Banner_has_the_documented_lines()
    {
        var config = new AgentConfig
        {
            Node = new NodeConfig { Id = "82161e1c-f6ee-10f4-4995-173320092809", Name = "s1" },
            Server = new ServerConfig { Enabled = true, Bootstrap = true },
            Gossip = new GossipConfig { EncryptKey = "x" },
        };
        Assert.Equal(
            $$"""
            ==> Starting Consul agent...
                       Version: '1.10.12'
                   Consul.Fast: '{{ConsulVersion.Product}}'
                       Node ID: '82161e1c-f6ee-10f4-4995-173320092809'
                     Node name: 's1'
                    Datacenter: 'dc1' (Segment: '<all>')
                        Server: true (Bootstrap: true)
                   Client Addr: [127.0.0.1] (HTTP: 8500, HTTPS: -1, gRPC: -1, DNS: 8600)
                  Cluster Addr: 127.0.0.1 (LAN: 8301, WAN: 8302)
                       Encrypt: Gossip: true, TLS-Outgoing: false, TLS-Incoming: false, Auto-Encrypt-TLS: false

            ==> Log data will now stream in as it occurs:


            """,
            Banner.Format(config));
    }

    [Fact]
    public async Task Validate_reports_as_documented()
    {
        string file = Path.Combine(Directory.CreateTempSubdirectory("consul-fast-validate-").FullName, "a.hcl");
        await File.WriteAllTextAsync(file, "data_dir = \"/tmp/consul-fast-none\"\nbind_addr = \"127.0.0.1\"\nui = true");
        const string Warning = "The 'ui' field is deprecated. Use the 'ui_config.enabled' field instead.\n";
        Assert.Equal((0, "Configuration is valid!\n", Warning), await RunAsync(new ValidateCommand(), file));
        Assert.Equal((0, "", ""), await RunAsync(new ValidateCommand(), "-quiet", file));
        await File.WriteAllTextAsync(file, "service { name = \"x\" }\nbind_addr = \"127.0.0.1\"");
        Assert.Equal((1, "", "Config validation failed: data_dir cannot be empty\n"), await RunAsync(new ValidateCommand(), file));
        Assert.Equal((1, "", "Must specify at least one config file or directory\n"), await RunAsync(new ValidateCommand()));
        Assert.Equal((1, "", "-config-format must be either 'hcl' or 'json\n"), await RunAsync(new ValidateCommand(), "-config-format=x", file));
        Directory.Delete(Path.GetDirectoryName(file)!, recursive: true);
    }

    [Theory]
    [InlineData("log_level = \"zz\"", 1, "Invalid log level: zz")]
    [InlineData("enable_syslog = true syslog_facility = \"zz\"", 1, "invalid syslog facility: zz")]
    [InlineData("acl { default_policy = \"zz\" }", 1, "unexpected ACL default policy")]
    [InlineData("acl { down_policy = \"zz\" }", 0, "invalid ACL down policy \"zz\"")]
    [InlineData("recursors = [\"192.0.2.1:99999\"]", 0, "Invalid recursor address: \"192.0.2.1:99999\"")]
    [InlineData("recursors = [\"udp://192.0.2.1\"]", 0, "Invalid recursor address: \"udp://192.0.2.1\"")]
    [InlineData("partition = \"blue\"", 0, "'partition' is ignored: Partitions are a Consul Enterprise feature")]
    [InlineData("protocol = 4", 1, "Protocol version '4' too high")]
    [InlineData("node_id = \"zz\"", 1, "specified NodeID is invalid")]
    [InlineData("telemetry { statsd_address = \"zz\" }", 1, "missing port in address")]
    [InlineData("encrypt = \"AAAA\"", 1, "key size must be 16, 24 or 32 bytes")]
    [InlineData("domain = \"a..b\"", 1, "is not a valid domain name")]
    [InlineData("watches = [{ type = \"zz\" args = [\"true\"] }]", 1, "Unsupported watch type: zz")]
    [InlineData("tls_min_version = \"zz\" ca_file = \"/none/ca.pem\"", 1, "value zz not supported")]
    [InlineData("verify_outgoing = true", 1, "no CA certificate provided")]
    [InlineData("ca_file = \"/none/ca.pem\"", 0, "the agent cannot start on this host with these TLS settings: Error loading from /none/ca.pem")]
    [InlineData("autopilot { last_contact_threshold = \"-1s\" }", 0, "autopilot.last_contact_threshold is negative")]
    public async Task Validate_reports_what_startup_rejects(string setting, int expectedExitCode, string message)
    {
        string file = Path.Combine(Directory.CreateTempSubdirectory("consul-fast-validate-").FullName, "a.hcl");
        await File.WriteAllTextAsync(file, $"data_dir = \"/tmp/consul-fast-none\"\nbind_addr = \"127.0.0.1\"\n{setting}");
        (int exitCode, _, string error) = await RunAsync(new ValidateCommand(), file);
        Directory.Delete(Path.GetDirectoryName(file)!, recursive: true);
        Assert.Contains(message, error, StringComparison.Ordinal);
        Assert.Equal(expectedExitCode, exitCode);
    }

    [Fact]
    public async Task Version_prints_the_api_level()
    {
        (int exitCode, string output, _) = await RunAsync(new VersionCommand());
        Assert.Equal(0, exitCode);
        Assert.StartsWith($"Consul v1.10.12\nConsul.Fast v{ConsulVersion.Product}\nProtocol 2 spoken by default, understands 2 to 3 (", output, StringComparison.Ordinal);
        Assert.EndsWith(")\n\n", output, StringComparison.Ordinal);
        string json = (await RunAsync(new VersionCommand(), "-format=json")).Output;
        Assert.StartsWith("{\n   \"Version\": \"1.10.12\",\n", json, StringComparison.Ordinal);
        Assert.EndsWith($"   }},\n   \"ConsulFastVersion\": \"{ConsulVersion.Product}\"\n}}\n", json, StringComparison.Ordinal);
        Assert.Equal((1, "", "Unknown format: zz\n"), await RunAsync(new VersionCommand(), "-format=zz"));
    }

    private static Task<(int ExitCode, string Output, string Error)> RunAsync(params string[] flags) =>
        RunAsync(new AgentCommand(static _ => throw new InvalidOperationException("nothing must be started")), flags);

    private static async Task<(int ExitCode, string Output, string Error)> RunAsync(ICommand command, params string[] args)
    {
        using var output = new StringWriter { NewLine = "\n" };
        using var error = new StringWriter { NewLine = "\n" };
        var context = new CommandContext
        {
            Out = output,
            RawOut = Stream.Null,
            Error = error,
            In = Stream.Null,
            Environment = static _ => null,
        };
        int exitCode = await command.RunAsync(args, context);
        return (exitCode, output.ToString(), error.ToString());
    }
}
