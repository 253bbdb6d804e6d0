using System.Diagnostics;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Server.Forwarding;

/// <summary>
/// Records <c>rpc.server.call</c> for every RPC that a server handles. The metric has many series, so it is off unless
/// <c>prefix_filter</c> allows it by its full name. Thread safe.
/// </summary>
internal sealed class RpcTimings(IServerContext server)
{
    private const string Metric = "rpc.server.call";

    private volatile bool _isEnabled = IsRequested(server.Config.Telemetry);

    private bool IsLeader => server.Consensus.Status.Role == RaftRole.Leader;

    public void Reload(TelemetryConfig telemetry) => _isEnabled = IsRequested(telemetry);

    /// <summary>Returns a binder that times the methods of another binder.</summary>
    public IMethodBinder Wrap(IMethodBinder methods) => new TimedMethods(this, methods);

    private static bool IsRequested(TelemetryConfig telemetry) =>
        telemetry.AllowedPrefixes.Contains(telemetry.MetricsPrefix.Length == 0 ? Metric : $"{telemetry.MetricsPrefix}.{Metric}");

    private IMetricSeries CreateSeries(string method, bool isRead, bool failed, bool isLeader) => server.Metrics.Series(
        MetricKind.Sample, Metric, new MetricLabel("method", method), new MetricLabel("errored", failed ? "true" : "false"),
        new MetricLabel("request_type", isRead ? "read" : "write"), new MetricLabel("rpc_type", "net/rpc"),
        new MetricLabel("leader", isLeader ? "true" : "false"));

    private sealed class TimedMethods(RpcTimings timings, IMethodBinder methods) : IMethodBinder
    {
        public Func<TRequest, ValueTask<RpcResult<TReply>>> Bind<TRequest, TReply>(ServiceMethod<TRequest, TReply> method) =>
            new TimedMethod<TRequest, TReply>(timings, method, methods.Bind(method)).CallAsync;
    }

    private sealed class TimedMethod<TRequest, TReply>(
        RpcTimings timings, ServiceMethod method, Func<TRequest, ValueTask<RpcResult<TReply>>> call)
    {
        /// <summary>Indexed by whether the RPC failed and whether this server is the leader.</summary>
        private readonly IMetricSeries?[] _series = new IMetricSeries?[4];

        public ValueTask<RpcResult<TReply>> CallAsync(TRequest request) => timings._isEnabled ? MeasureAsync(request) : call(request);

        private async ValueTask<RpcResult<TReply>> MeasureAsync(TRequest request)
        {
            long start = Stopwatch.GetTimestamp();
            RpcResult<TReply> result = await call(request);
            (bool failed, bool isLeader) = (result.Error is not null, timings.IsLeader);
            IMetricSeries series = _series[(failed ? 2 : 0) + (isLeader ? 1 : 0)] ??=
                timings.CreateSeries(method.Name, isRead: !method.IsWrite, failed, isLeader);
            series.Record(Stopwatch.GetElapsedTime(start).TotalMilliseconds);
            return result;
        }
    }
}
