using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Cache.Core;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Metrics;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Cache;

/// <summary>Makes caches for tests.</summary>
internal static class Caches
{
    public static AgentCache Of(
        RpcServices services, TimeProvider? time = null, CacheLimits? limits = null, IMetrics? metrics = null,
        DeliveryAuthorizer? authorizer = null) => new(
        services, authorizer ?? DeliveryAuthorizer.Open, "dc1", limits ?? CacheLimits.Default, time ?? TimeProvider.System,
        metrics ?? NoMetrics.Instance, NullLogger.Instance);
}
