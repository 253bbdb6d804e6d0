using System.Net;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Telemetry;
using Consul.Fast.Daemon.Telemetry.Logging;
using Consul.Fast.Daemon.Telemetry.Metrics;
using Consul.Fast.Daemon.Tests.AutoJoin;
using Consul.Fast.Daemon.Tests.Http;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Agent;

/// <summary>The agent endpoints, served by the real HTTP server.</summary>
internal sealed class AgentApi : IAgentControl, IAsyncDisposable
{
    private readonly ClusterJoin _join;
    private HttpTestServer _server = null!;

    private AgentApi(Func<AgentConfig, AgentConfig>? configure)
    {
        Agent = new AgentHarness(configure);
        // The clock is frozen, so that no metrics interval ends during a test.
        Metrics = new MetricsRegistry(Agent.Config.Telemetry, "host", MetricsClock);
        var anyPort = new IPEndPoint(IPAddress.Loopback, 0);
        AgentConfig config = Agent.Config with
        {
            Node = Agent.Config.Node with { Id = AgentHarness.NodeId },
            Addresses = Agent.Config.Addresses with { SerfLanBind = anyPort, SerfLanAdvertise = anyPort },
        };
        Pools = new GossipPools(config, TimeProvider.System, NullLoggerFactory.Instance);
        _join = ClusterJoin.Create(Pools, config, static () => null, CloudFixture.Offline, TimeProvider.System, NullLoggerFactory.Instance, static () => { });
    }

    public AgentHarness Agent { get; }

    public FakeTimeProvider MetricsClock { get; } = new();

    public MetricsRegistry Metrics { get; }

    public AgentLogging Logging { get; } = new(LogLevel.Information, json: false, []);

    public HttpTestServer Server => _server;

    /// <summary>The agent's gossip pools, in which it is the only member.</summary>
    public GossipPools Pools { get; }

    public IMembership Lan => Pools.Lan;

    public IMembership? Wan => Pools.Wan;

    public OpenGrpcPorts GrpcPorts => OpenGrpcPorts.None;

    public string? ReloadError { get; set; }

    public static async Task<AgentApi> StartAsync(
        Func<AgentConfig, AgentConfig>? configure = null, AgentAuthorization? authorization = null)
    {
        var api = new AgentApi(configure);
        await api.Pools.StartAsync(rpcPort: 0);
        api._server = await HttpTestServer.StartAsync(
            routes =>
                api.Map(routes, authorization ?? AgentAuthorization.Open), new HttpOptions { ApiVersion = api.Agent.Config.ApiVersion });
        return api;
    }

    public void Map(RouteTable routes, AgentAuthorization authorization) => new AgentEndpoint(
        Agent.Agent, Agent.Host.Tokens, this, () => Agent.Config, Metrics, Logging, authorization, TimeProvider.System).Map(routes);

    public Task<RawResponse> GetAsync(string target, params string[] headers) => _server.SendRawAsync("GET", target, "", headers);

    public Task<RawResponse> PutAsync(string target, string body = "") => _server.SendRawAsync("PUT", target, body);

    public Task<string?> ReloadAsync() => Task.FromResult(ReloadError);

    public Task<string?> LeaveAsync() => Task.FromResult<string?>(null);

    public Task<string?> JoinAsync(string address, bool wan, CancellationToken cancellation) =>
        _join.JoinAsync(address, wan, cancellation);

    public Task<string?> ForceLeaveAsync(string node, bool prune, bool wan) => Pools.ForceLeaveAsync(node, prune, wan);

    public async Task<CoordinatePoint?> GetCoordinateAsync() => await Pools.Lan.CoordinateAsync() is { } coordinate
        ? new CoordinatePoint(coordinate.Vec, coordinate.Error, coordinate.Adjustment, coordinate.Height) : null;

    public async Task<IReadOnlyList<StatGroup>> StatsAsync() =>
        [new StatGroup("consul", [new("server", "true")]), .. await Pools.StatsAsync()];

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        await _join.DisposeAsync();
        await Pools.DisposeAsync();
        await Agent.DisposeAsync();
        await Logging.DisposeAsync();
    }
}
