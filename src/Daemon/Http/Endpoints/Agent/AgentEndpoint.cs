using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Envoy.EscapeHatches;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Telemetry.Logging;
using Consul.Fast.Daemon.Telemetry.Metrics;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Registers the endpoints under <c>/v1/agent/</c>.</summary>
internal sealed class AgentEndpoint(
    LocalAgent agent, TokenStore tokens, IAgentControl control, Func<AgentConfig> config, MetricsRegistry metrics, AgentLogging logging,
    AgentAuthorization authorization, TimeProvider time)
{
    public void Map(RouteTable routes)
    {
        string datacenter = config().Node.Datacenter;
        new AgentNodeEndpoint(agent, control, config, authorization).Map(routes);
        new AgentTokenEndpoint(tokens, () => config().Acl.Enabled, authorization, logging.CreateLogger("agent")).Map(routes);
        var escapeHatches = new EscapeHatchAuthorization(config().Acl, time, logging.CreateLogger("agent"));
        new AgentServicesEndpoint(agent, datacenter, time, authorization, escapeHatches).Map(routes);
        new AgentChecksEndpoint(agent, authorization).Map(routes);
        new CheckRunsEndpoint(agent, authorization).Map(routes);
        new AgentHealthEndpoint(agent, datacenter, authorization).Map(routes);
        new AgentTelemetryEndpoint(metrics, logging, authorization, time, logging.CreateLogger("agent")).Map(routes);
    }
}
