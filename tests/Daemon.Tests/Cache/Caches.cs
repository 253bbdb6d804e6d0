using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Cache.Core;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Rpc;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Cache;

/// <summary>Creates caches for tests.</summary>
internal static class Caches
{
    /// <summary>The caller must dispose the cache, or it keeps refreshing its entries.</summary>
    public static AgentCache Create(
        RpcServices services, TimeProvider? time = null, CacheLimits? limits = null, IMetrics? metrics = null,
        DeliveryAuthorizer? authorizer = null) => new(
        services, authorizer ?? DeliveryAuthorizer.Open, Contacts(), "dc1", limits ?? CacheLimits.Default, time ?? TimeProvider.System,
        metrics ?? NoMetrics.Instance, NullLogger.Instance);

    /// <summary>Returns contacts for which every server is the leader.</summary>
    public static LeaderContacts Contacts() => new(
        new MethodTable().Serve(
            HealthMethods.NodeChecks,
            static _ => new(RpcResult<IReadOnlyList<HealthCheck>>.Ok([], new QueryMeta(1, TimeSpan.Zero, knownLeader: true)))).AsServices(),
        "dc1",
        new FakeTimeProvider());
}
