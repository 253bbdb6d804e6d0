using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Tests.Cli;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Tests.Config;

public sealed class ApiVersionTests
{
    private const string Newer = "api_version = \"1.21\"";

    [Fact]
    public void Version_selects_the_defaults()
    {
        Assert.Equal((false, false, -1, TimeSpan.Zero, TimeSpan.Zero), Defaults(ConfigSetup.Server().Config));
        Assert.Equal((true, true, 8503, TimeSpan.FromSeconds(60), TimeSpan.FromHours(168)), Defaults(ConfigSetup.Server(Newer).Config));
        Assert.Equal(-1, new ConfigSetup().Load("-api-version=1.21", "-data-dir=/tmp/consul-fast-none").Config.Ports.GrpcTls);
    }

    [Theory]
    [InlineData("https = 8501", true)]
    [InlineData("https = 8503", false)]
    [InlineData("http = 8503", false)]
    [InlineData("dns = 8503", false)]
    [InlineData("serf_lan = 8503", false)]
    [InlineData("serf_wan = 8503", false)]
    public void Default_port_for_peers_yields_to_a_configured_port(string ports, bool acceptsPeers) =>
        Assert.Equal(acceptsPeers, ConfigSetup.Server(Newer, $"ports {{ {ports} }}").Config.AcceptsPeers);

    [Fact]
    public void Explicit_settings_take_precedence()
    {
        AgentConfig config = ConfigSetup.Server(
            Newer, "connect { enabled = false } peering { enabled = false } ports { grpc_tls = -1 }",
            "limits { rpc_client_timeout = \"0s\" } server_rejoin_age_max = \"7h\"").Config;
        Assert.Equal((false, false, -1, TimeSpan.Zero, TimeSpan.FromHours(7)), Defaults(config));
    }

    [Fact]
    public void Start_join_becomes_retry_join()
    {
        const string Joins = """start_join = ["a"] retry_join = ["b"] start_join_wan = ["c"]""";
        Assert.Equal(["a"], ConfigSetup.Server(Joins).Config.Join.StartLan);
        AgentConfig config = ConfigSetup.Server(Newer, Joins).Config;
        Assert.Equal(["b", "a"], config.Join.RetryLan);
        Assert.Equal(["c"], config.Join.RetryWan);
        Assert.Empty(config.Join.StartLan.Concat(config.Join.StartWan));
    }

    [Fact]
    public void Unknown_version_is_rejected() =>
        Assert.Equal("api_version must be \"1.10\" or \"1.21\", not \"1.15\"", ConfigSetup.AssertRejected("api_version = \"1.15\""));

    [Fact]
    public async Task Variable_selects_the_version_of_the_agent_and_of_the_version_command()
    {
        var setup = new ConfigSetup { Variables = { ["CONSUL_FAST_API_VERSION"] = "1.21" } };
        Assert.Same(ApiVersion.V121, setup.Load(ConfigSetup.ServerFlags).Config.ApiVersion);
        CliRun run = await CliRun.Create(["version", "-format=json"], setup.Variables);
        Assert.Contains("\"Version\": \"1.21.4\"", run.Out, StringComparison.Ordinal);
        run = await CliRun.Create(["version"], new() { ["CONSUL_FAST_API_VERSION"] = "2" });
        Assert.Equal((1, "CONSUL_FAST_API_VERSION must be \"1.10\" or \"1.21\", not \"2\"\n"), (run.Exit, run.Error));
    }

    private static (bool, bool, int, TimeSpan, TimeSpan) Defaults(AgentConfig config) => (
        config.Connect.Enabled, config.Connect.PeeringEnabled, config.Ports.GrpcTls, config.Limits.RpcClientTimeout,
        config.Server.RejoinAgeMax);
}
