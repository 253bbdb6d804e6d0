using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Checks.External;

/// <summary>The agent's components that external checks use.</summary>
/// <param name="Token">Returns the current token for all RPCs.</param>
internal sealed record ExternalCheckContext(
    RpcServices Services, Func<string> Token, ITokenResolver Resolver, TimerWheel Wheel, IMetrics Metrics, ILogger Logger)
{
    public TimeProvider Time => Wheel.Time;
}
