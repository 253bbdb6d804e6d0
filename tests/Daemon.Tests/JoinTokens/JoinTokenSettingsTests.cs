using System.Net;
using Consul.Fast.Daemon.Agent.Certificates.Joining;
using Consul.Fast.Daemon.Cli;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Origins;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Daemon.Tests.Cli;
using Consul.Fast.Daemon.Tests.Config;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;
using static Consul.Fast.Daemon.Tests.Config.ConfigText;

namespace Consul.Fast.Daemon.Tests.JoinTokens;

/// <summary>Tests the tokens that <c>init</c> writes, as settings and against a data directory.</summary>
public sealed class JoinTokenSettingsTests : IAsyncLifetime
{
    private const string Variable = "CONSUL_FAST_ACL_JOIN_TOKEN";

    private readonly string _folder = Directory.CreateTempSubdirectory("consul-fast-join-").FullName;

    private string Data => Path.Combine(_folder, "data");

    public async ValueTask InitializeAsync()
    {
        await InitAsync("own", "-http-addr=consul.example");
        Directory.CreateDirectory(Data);
    }

    public ValueTask DisposeAsync()
    {
        Directory.Delete(_folder, recursive: true);
        return default;
    }

    [Theory]
    [InlineData("server", "s1")]
    [InlineData("client", "c1")]
    public async Task Token_implies_the_settings_of_a_host_directory(string kind, string host)
    {
        await InitAsync("hosts", "-server=s1=10.1.2.3", "-server=s2=10.1.2.4", "-server=s3=10.1.2.5", "-client=c1=10.1.2.6", $"-data-dir={Data}");
        AgentConfig expected = new ConfigSetup().Load($"-config-dir={_folder}/hosts/hosts/{host}").Config;

        AgentConfig actual = Load(kind, $"-node={host}", $"-bind={expected.Addresses.Bind}", kind == "server" ? "-bootstrap-expect=3" : "").Config;

        Assert.Null(actual.StartError);
        Assert.Equal(Dump(WithoutCredentials(expected)), Dump(WithoutCredentials(actual)));
        Assert.Equal(kind == "server" ? TimeSpan.Zero : TimeSpan.FromHours(1), actual.Gossip.AdvertiseReconnectTimeout);

        static AgentConfig WithoutCredentials(AgentConfig config) => config with
        {
            Acl = config.Acl with { Tokens = new(), JoinToken = null, InitialAgentTokens = SortedMap<string>.Empty, InitialDnsTokens = SortedMap<string>.Empty },
            Tls = config.Tls with { CaFile = "", CertFile = "", KeyFile = "" },
            AutoRenew = config.AutoRenew! with { IssuerFile = "" },
            Gossip = config.Gossip with { EncryptKey = "", AdvertiseReconnectTimeout = default },
            Join = config.Join with { RetryLan = [] },
        };
    }

    [Fact]
    public void Other_sources_override_the_implied_settings()
    {
        AgentConfig config = Load("client", "-hcl=ports { https = -1 } retry_interval = \"9s\" acl { tokens { dns = \"own\" } }").Config;

        Assert.Equal((0, TimeSpan.FromSeconds(9), "own"), (config.Addresses.Https.Count, config.Join.RetryIntervalLan, config.Acl.Tokens.Dns));
        Assert.Null(config.StartError);
    }

    [Theory]
    [InlineData("client", "-server", "is a client token, but this agent is a server")]
    [InlineData("server", "-server=false", "is a server token")]
    [InlineData("client", "-dev", "dev mode")]
    [InlineData("client", "-hcl=auto_config { enabled = true }", "auto_config.enabled")]
    [InlineData("client", "-hcl=auto_encrypt { tls = true }", "auto_encrypt.tls")]
    [InlineData("client", "-hcl=tls { defaults { ca_file = \"ca.pem\" } }", "ca_file, which it supplies")]
    [InlineData("client", "-datacenter=dc2", "is for datacenter \"dc1\"")]
    [InlineData("server", "-hcl=primary_datacenter = \"dc2\"", "primary_datacenter is \"dc2\"")]
    [InlineData("client", "-domain=example", "alt_domain")]
    public void Conflict_is_rejected(string kind, string flag, string error) =>
        Assert.Contains(error, Assert.Throws<ConfigException>(() => Load(kind, flag)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("acl { enabled = false }", "acl.enabled = true")]
    [InlineData("acl { default_policy = \"allow\" }", "acl.default_policy = \"deny\"")]
    [InlineData("tls { internal_rpc { verify_incoming = false } }", "verify_incoming_rpc = true")]
    [InlineData("verify_server_hostname = false", "verify_server_hostname = true")]
    [InlineData("encrypt_verify_incoming = false", "encrypt_verify_incoming = true")]
    [InlineData("encrypt_verify_outgoing = false", "encrypt_verify_outgoing = true")]
    [InlineData("auto_renew { enabled = false }", "auto_renew.enabled = true")]
    [InlineData("disable_keyring_file = true", "disable_keyring_file = false")]
    public void Protection_cannot_be_turned_off(string hcl, string required) =>
        Assert.Equal($"acl.join_token requires {required}", Load("server", $"-hcl={hcl}").Config.StartError);

    [Theory]
    [InlineData(Variable)]
    [InlineData($"{Variable}_FILE")]
    [InlineData("CONSUL_FAST_ACL__JOIN_TOKEN")]
    public void Empty_variable_starts_no_unprotected_agent(string variable)
    {
        var setup = new ConfigSetup { Variables = { [variable] = "" } };

        Assert.StartsWith("acl.join_token is empty", Assert.Throws<ConfigException>(() => setup.Load($"-data-dir={Data}")).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-set=acl.join_token=")]
    [InlineData("-hcl=acl { join_token = \"\" }")]
    public void Empty_setting_starts_no_unprotected_agent(string flag) => Assert.StartsWith(
        "acl.join_token is empty", Assert.Throws<ConfigException>(() => new ConfigSetup().Load($"-data-dir={Data}", flag)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("CONSUL_FAST_JOIN_TOKEN")]
    [InlineData("CONSUL_FAST_JOIN_TOKEN_FILE")]
    [InlineData("CONSUL_FAST_ACL_JOIN_TOKN")]
    [InlineData("CONSUL_ACL_JOIN_TOKEN")]
    public void Misspelled_variable_starts_no_unprotected_agent(string variable)
    {
        var setup = new ConfigSetup { Variables = { [variable] = ReadToken("own", "client") } };

        Assert.Contains("ACLs would be off", setup.Load($"-data-dir={Data}").Config.StartError, StringComparison.Ordinal);
    }

    [Fact]
    public void Token_cannot_be_dropped_later()
    {
        LoadedConfig running = Load("server");
        StartServer(running.Config);

        LoadedConfig dropped = new ConfigSetup().Load($"-data-dir={Data}", "-server");

        Assert.Contains("belongs to a secured cluster", dropped.Config.StartError, StringComparison.Ordinal);
        Assert.Throws<ConfigException>(() => ConfigReload.Apply(running, dropped));
    }

    [Fact]
    public async Task Token_never_moves_a_data_directory()
    {
        await InitAsync("other", "-http-addr=consul.example");
        await InitAsync("west", "-http-addr=consul.example", "-datacenter=west");
        StartServer(Load("server").Config);

        Assert.Null(JoinStore.Check(Load("server").Config));
        Assert.Contains("belongs to another cluster", JoinStore.Check(LoadFrom("other", "server").Config), StringComparison.Ordinal);
        Assert.Contains("belongs to datacenter dc1", JoinStore.Check(LoadFrom("west", "server").Config), StringComparison.Ordinal);
        Assert.Contains("not created with a client token", JoinStore.Check(Load("client").Config), StringComparison.Ordinal);
        File.WriteAllText(Path.Combine(Data, "join.json"), "{\"Key\":\"secret");
        Assert.EndsWith("join.json is damaged. Restore it, or give the agent an empty data directory", JoinStore.Check(Load("server").Config), StringComparison.Ordinal);
        File.Delete(Path.Combine(Data, "join.json"));
        Assert.Contains("used without a join token", JoinStore.Check(Load("server").Config), StringComparison.Ordinal);
    }

    [Fact]
    public void Server_issues_a_certificate_only_for_a_new_name_or_address()
    {
        JoinState first = StartServer(Load("server", "-node=S1.example").Config);

        Assert.Equal(Dump(first), Dump(StartServer(Load("server", "-node=S1.example").Config)));
        JoinState moved = StartServer(Load("server", "-node=s2", "-bind=10.9.9.9").Config);

        (string[] names, IPAddress[] addresses) = CertificateNaming.ReadNames(CertificateChains.Parse(moved.Certificate, "state")[0]);
        Assert.Equal(["server.dc1.consul", "s2.server.dc1.consul", "localhost", "consul.example"], names);
        Assert.Equal(["10.9.9.9", "127.0.0.1"], addresses.Select(static address => address.ToString()));
        Assert.NotEqual(first.NextToken, moved.NextToken);
    }

    [Theory]
    [InlineData("a\"b")]
    [InlineData("*.example")]
    [InlineData("a..b")]
    [InlineData("a b")]
    public void Node_name_must_be_a_host_name(string name) =>
        Assert.Contains("valid host name", JoinStore.Check(Load("client", $"-node={name}").Config), StringComparison.Ordinal);

    [Fact]
    public void Report_hides_the_token_and_its_secrets()
    {
        LoadedConfig loaded = Load("server");
        using var report = new StringWriter();

        ConfigPrinter.PrintText(SettingOrigins.Trace(loaded), report);

        Assert.Contains("verify_server_hostname = true  # the join token", report.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain("cf-server", report.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain(loaded.Config.Acl.JoinToken!.ManagementSecret, report.ToString(), StringComparison.Ordinal);
        Assert.Equal([Variable], loaded.SecretVariables);
    }

    [Theory]
    [InlineData("-http-addr=a.example -server=s1=10.0.0.1", "either -http-addr")]
    [InlineData("-http-addr=http://a.example", "expected HOST or HOST:PORT")]
    [InlineData("-http-addr=a.example:0", "expected HOST or HOST:PORT")]
    [InlineData("-http-addr=$(id)", "expected HOST or HOST:PORT")]
    [InlineData("-http-addr=a.example -audit", "set them on each agent")]
    public async Task Init_rejects_bad_flags_and_writes_nothing(string flags, string error)
    {
        CliRun run = await CliRun.Create(["init", $"-dir={_folder}/bad", .. flags.Split(' ')]);

        Assert.Equal(1, run.Exit);
        Assert.Contains(error, run.Error, StringComparison.Ordinal);
        Assert.False(Path.Exists($"{_folder}/bad"));
    }

    private static JoinState StartServer(AgentConfig config)
    {
        var store = new JoinStore(config);
        store.PrepareSecrets();
        store.CertifyServer(config.Acl.JoinToken!, DateTimeOffset.UtcNow, NullLogger.Instance);
        store.CreateMissingKeyrings();
        return store.State;
    }

    private async Task InitAsync(string cluster, params string[] flags) =>
        Assert.Equal("", (await CliRun.Create(["init", $"-dir={_folder}/{cluster}", .. flags])).Error);

    private string ReadToken(string cluster, string kind) => File.ReadAllText($"{_folder}/{cluster}/{kind}.token");

    private LoadedConfig Load(string kind, params string[] flags) => LoadFrom("own", kind, flags);

    private LoadedConfig LoadFrom(string cluster, string kind, params string[] flags) =>
        new ConfigSetup { Variables = { [Variable] = ReadToken(cluster, kind) } }
            .Load([$"-data-dir={Data}", "-retry-join=10.1.2.9", $"-server={kind == "server"}", .. flags.Where(static flag => flag.Length > 0)]);
}
