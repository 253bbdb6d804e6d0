using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests.Outside;

/// <summary>
/// Makes all of an agent's external dependencies slow, unresponsive, refusing and healthy again, and pauses one other server. Reads and
/// writes are unaffected, the leader does not change, and the agent still shuts down on request.
/// </summary>
public sealed class SilenceTests : IAsyncLifetime, IDisposable
{
    private const int NamedChecks = 40;
    private const string Hanging = "hanging";

    /// <summary>Election timeouts are deliberately not minimal, because the servers share the machine with the test.</summary>
    private const string Common =
        "\"performance\":{\"raft_multiplier\":3},\"autopilot\":{\"server_stabilization_time\":\"1s\",\"cleanup_dead_servers\":false}";

    /// <summary>
    /// The allowed latency above the baseline. A thread pool blocked by unresponsive dependencies would add many seconds.
    /// </summary>
    private static readonly TimeSpan s_extra = TimeSpan.FromSeconds(1);

    private readonly NameServer _names = new();
    private readonly TcpService _targets = new(Services.HttpAsync);
    private readonly TcpService _docker = new(Services.HttpAsync);
    private readonly TcpService _metrics = new(Services.ReadAllAsync);
    private readonly TcpService _pool = new(Services.ReadAllAsync);
    private readonly List<Agent> _agents = [];

    private Agent Leader => _agents[0];

    private Agent Other => _agents[1];

    public async ValueTask InitializeAsync()
    {
        Be(DependencyBehavior.Working);
        Launch("s1", Config(), "-bootstrap-expect=1");
        await Leader.WaitForLeader();
        for (int n = 2; n <= 3; n++) Launch($"s{n}", $"{{{Common}}}", $"-retry-join={Leader.LanAddress}");
        await Until.True(async () => (await ServerGroup.ConfigurationAsync(Leader)).Values.Count(IsVoter) == 3, "three servers that vote");
    }

    public ValueTask DisposeAsync()
    {
        Dispose();
        return default;
    }

    public void Dispose()
    {
        foreach (Agent agent in _agents) agent.Dispose();
        foreach (IDisposable service in (IDisposable[])[_names, _targets, _docker, _metrics, _pool]) service.Dispose();
    }

    [Fact]
    [Trait("Suite", "Timed")]
    public async Task Unresponsive_dependencies_do_not_stall_requests()
    {
        await Until.True(ChecksPassAsync, "all checks of services that work pass");
        string term = await ServerGroup.RaftAsync(Leader, "term");
        (await Leader.Api.Put("/v1/kv/load", "x")).Expect(200);
        await using (var writes = new Load(() => Leader.Api.Put("/v1/kv/load", "x")))
        await using (var reads = new Load(() => Leader.Api.Get("/v1/kv/load")))
        {
            TimeSpan usual = await SlowestAsync(TimeSpan.FromSeconds(3));
            foreach ((DependencyBehavior behavior, int seconds) in new[] { (DependencyBehavior.Silent, 12), (DependencyBehavior.Slow, 5),
                (DependencyBehavior.Refusing, 4), (DependencyBehavior.Working, 3) })
            {
                Be(behavior);
                TimeSpan slowest = await SlowestAsync(TimeSpan.FromSeconds(seconds));
                Assert.True(
                    slowest < usual + s_extra, $"{behavior}: an answer took {slowest}, usually {usual} at most\n{Leader.Output.Text}");
            }

            async Task<TimeSpan> SlowestAsync(TimeSpan time)
            {
                (_, _) = (writes.TakeSlowest(), reads.TakeSlowest());
                await Task.Delay(time);
                return new[] { writes.TakeSlowest(), reads.TakeSlowest() }.Max();
            }
        }

        await Until.True(ChecksPassAsync, "the checks pass again");
        Assert.Equal(term, await ServerGroup.RaftAsync(Leader, "term"));
        int requestCount = _names.Calls;
        Be(DependencyBehavior.Silent);
        await Until.True(() => _names.Calls > requestCount, "somebody waits for the name server");
        Leader.Send(Signal.Terminate);
        Assert.Equal(1, await Leader.WaitForExit(TimeSpan.FromSeconds(10)));
    }

    private static bool IsVoter(JsonElement server) => server.GetProperty("Voter").GetBoolean();

    private void Be(DependencyBehavior behavior)
    {
        _names.Be(behavior);
        foreach (TcpService service in (TcpService[])[_targets, _docker, _metrics]) service.Be(behavior);
        // The join target never responds, in any phase.
        _pool.Be(DependencyBehavior.Silent);
        // The kernel keeps accepting connections for the stopped process.
        if (_agents.Count > 1) Other.Send(behavior == DependencyBehavior.Silent ? Signal.Stop : Signal.Continue);
    }

    private void Launch(string name, string config, params string[] flags)
    {
        string data = Path.Combine(Leftovers.NewFolder(name), "data");
        _agents.Add(Agent.Launch(new AgentOptions
        {
            NodeName = name,
            Server = false,
            DataDir = data,
            Config = config,
            Wrapper = _agents.Count == 0 ? _names.Wrapper : [],
            Environment = new() { ["DOCKER_HOST"] = $"tcp://127.0.0.1:{_docker.Port}" },
            Flags = ["-server", $"-node={name}", "-bind=127.0.0.1", "-client=127.0.0.1", $"-data-dir={data}", .. flags],
        }));
    }

    private string Config()
    {
        const string Often = "\"interval\":\"1s\",\"timeout\":\"900ms\"";
        IEnumerable<string> checks =
        [
            .. Enumerable.Range(0, NamedChecks).Select(n => $"\"name\":\"named{n}\",\"http\":\"http://svc{n}.example.test:{_targets.Port}\""),
            $"\"name\":\"address\",\"http\":\"http://127.0.0.1:{_targets.Port}\"",
            $"\"name\":\"tcp\",\"tcp\":\"tcp.example.test:{_targets.Port}\"",
            "\"name\":\"docker\",\"docker_container_id\":\"box\",\"args\":[\"true\"]",
            $"\"name\":\"{Hanging}\",\"args\":[\"sleep\",\"1000\"]",
        ];
        return $$"""
            {
              {{Common}},
              "enable_script_checks": true,
              "retry_join_wan": ["wan.example.test:{{_pool.Port}}"],
              "retry_interval_wan": "1s",
              "telemetry": {
                "statsd_address": "metrics.example.test:{{_metrics.Port}}",
                "statsite_address": "metrics.example.test:{{_metrics.Port}}"
              },
              "checks": [{{string.Join(',', checks.Select(static check => $"{{{check},{Often}}}"))}}]
            }
            """;
    }

    private async Task<bool> ChecksPassAsync() => (await Leader.Api.Get("/v1/agent/checks")).Expect(200).Json.EnumerateObject()
        .All(static check => (check.Value.GetProperty("Status").GetString() == "passing") == (check.Name != Hanging));
}
