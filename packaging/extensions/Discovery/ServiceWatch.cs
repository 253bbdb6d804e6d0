using System.Net;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;

namespace Consul.Fast.Extensions;

/// <summary>Follows the instances of a service, and publishes the endpoints of the healthy ones.</summary>
internal sealed class ServiceWatch(AgentClient agent, ServiceQuery query, ConsulDiscoveryOptions options, ILogger logger)
    : StreamWatch(agent, CreatePath(query, options), $"the service \"{query.Name}\"", logger)
{
    private readonly Dictionary<(string Node, string Id), EndPoint> _healthy = [];
    private readonly string _name = query.Name;
    private volatile Result _current = new([]);

    public Result Current => _current;

    /// <summary>Ends the watch, and makes those who still hold its result resolve the service again.</summary>
    public void Evict()
    {
        Dispose();
        _current.Invalidate();
    }

    protected override void ApplyResync(byte[] data)
    {
        HealthInstance[] instances = Parse(data, AgentJson.Default.HealthResync).Instances;
        _healthy.Clear();
        foreach (HealthInstance instance in instances) Set(instance.Node.Node, instance.Service.Id, instance);
    }

    protected override void ApplyChange(byte[] data)
    {
        foreach (HealthChange change in Parse(data, AgentJson.Default.HealthCommit).Changes)
            Set(change.Node, change.ServiceId, change.Instance);
    }

    protected override void Publish()
    {
        Result previous = _current;
        if (HasResult && previous.EndPoints.SetEquals(_healthy.Values)) return;
        if (_healthy.Count == 0) Logger.NoHealthyInstance(_name);
        _current = new Result([.. _healthy.Values]);
        previous.Invalidate();
    }

    private static string CreatePath(ServiceQuery query, ConsulDiscoveryOptions options)
    {
        (string Name, string? Value)[] parameters = [("tag", query.Tag), ("dc", options.Datacenter), ("filter", options.Filter)];
        string text = string.Join('&', parameters.Where(static parameter => !string.IsNullOrEmpty(parameter.Value))
            .Select(static parameter => $"{parameter.Name}={Uri.EscapeDataString(parameter.Value!)}"));
        return $"stream/health/service/{AgentClient.Escape(query.Name)}?{text}".TrimEnd('?');
    }

    /// <returns>Null for an instance that has no port or no valid host, such as one on a Unix socket.</returns>
    private static EndPoint? GetEndPoint(HealthInstance instance)
    {
        string host = string.IsNullOrEmpty(instance.Service.Address) ? instance.Node.Address : instance.Service.Address;
        int port = instance.Service.Port;
        if (port is <= 0 or > IPEndPoint.MaxPort) return null;
        if (IPAddress.TryParse(host, out IPAddress? address)) return new IPEndPoint(address, port);
        return Uri.CheckHostName(host) == UriHostNameType.Unknown ? null : new DnsEndPoint(host, port);
    }

    private void Set(string node, string id, HealthInstance? instance)
    {
        // Node names ignore case.
        (string, string) key = (node.ToLowerInvariant(), id);
        if (instance is not null && IsHealthy(instance) && GetEndPoint(instance) is { } endPoint) _healthy[key] = endPoint;
        else _healthy.Remove(key);
    }

    private bool IsHealthy(HealthInstance instance) =>
        (instance.Checks ?? []).All(check => check.Status == "passing" || (check.Status == "warning" && !options.OnlyPassing));

    /// <summary>A set of endpoints that never changes, and signals when it is replaced.</summary>
#pragma warning disable CA1001 // The source has no timer, and its token is used for as long as anyone holds the result.
    internal sealed class Result(HashSet<EndPoint> endPoints) : IChangeToken
#pragma warning restore CA1001
    {
        private readonly CancellationTokenSource _replaced = new();
        private volatile bool _hasChanged;

        public IReadOnlySet<EndPoint> EndPoints => endPoints;

        /// <summary>
        /// Becomes true only after the callbacks have run. The resolver reads this under a lock that its callback needs, and waits for
        /// running callbacks if it is true.
        /// </summary>
        public bool HasChanged => _hasChanged;

        public bool ActiveChangeCallbacks => true;

        public IDisposable RegisterChangeCallback(Action<object?> callback, object? state) =>
            _replaced.Token.UnsafeRegister(callback, state);

        public void Invalidate()
        {
            try
            {
                _replaced.Cancel();
            }
            finally
            {
                _hasChanged = true;
            }
        }
    }
}
