using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;

namespace Consul.Fast.Extensions;

/// <summary>Follows the instances of a service, and publishes the endpoints of the healthy ones.</summary>
internal sealed class ServiceWatch(AgentClient agent, string name, ConsulDiscoveryOptions options, ConnectionBudget budget, ILogger logger)
    : StreamWatch(agent, CreatePath(name, options), $"the service \"{name}\"", logger)
{
    internal static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2), HostPollInterval = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan s_cacheRetryInterval = TimeSpan.FromMinutes(1);

    private readonly Dictionary<(string? Datacenter, string Node, string Id), InstanceEndpoints> _healthy = [];
    private readonly string _name = name;
    private readonly TimeProvider _time = agent.Time;
    private volatile Result _current = new([]);
    private volatile bool _hasHadInstances;
    private bool _hasReplacedHost;
    private int _hasWarned;
    private long? _cacheTimedOutAt;

    public Result Current => _current;

    /// <summary>Whether the name has a dot and has never had an instance, like any host on the internet.</summary>
    public bool IsProbablyHost => !_hasHadInstances && IsHostName(_name);

    public static bool IsHostName(string name) => name.Contains('.');

    /// <summary>Returns the current result. It is empty if the agent has not responded yet, so that the name falls back to DNS.</summary>
    /// <exception cref="ConsulAgentException">The agent has rejected the first request.</exception>
    public async Task<Result> GetResultAsync(CancellationToken cancellation)
    {
        try
        {
            await WaitForResultAsync(isBrief: true, cancellation).ConfigureAwait(false);
        }
        catch (ConsulAgentException ex) when (ex.IsTransient || IsProbablyHost)
        {
            if (Interlocked.Exchange(ref _hasWarned, 1) == 0) Logger.ResolvingWithoutAgent(_name, ex.Message);
        }

        return _current;
    }

    /// <summary>Ends the watch, and makes those who still hold its result resolve the service again.</summary>
    public void Evict()
    {
        Dispose();
        budget.ReleaseStream(this);
        _current.Invalidate();
    }

    protected override async Task<bool> TryPollAsync(ListQuery query, CancellationToken cancellation)
    {
        if (!IsProbablyHost && budget.TryTakeStream(this, cancellation)) return false;
        HandleList(await PollAsync(query, cancellation).ConfigureAwait(false));
        if (IsProbablyHost || !budget.TryTakeStream(this, cancellation))
            await Task.Delay(IsProbablyHost ? HostPollInterval : PollInterval, _time, cancellation).ConfigureAwait(false);
        return true;
    }

    protected override void ApplyResync(byte[] data) => Replace(Parse(data, AgentJson.Default.HealthResync).Instances, isList: false);

    protected override void ApplyList(byte[] data) => Replace(Parse(data, AgentJson.Default.HealthInstanceArray), isList: true);

    protected override void ApplyChange(byte[] data)
    {
        foreach (HealthChange change in Parse(data, AgentJson.Default.HealthCommit).Changes)
            Set(datacenter: null, change.Node, change.ServiceId, change.Instance);
    }

    protected override void Publish()
    {
        Result previous = _current;
        if (HasResult && previous.Instances.SetEquals(_healthy.Values)) return;
        if (_healthy.Count == 0 && !IsProbablyHost) Logger.NoHealthyInstance(_name);
        if (_healthy.Count > 0 && !_hasReplacedHost && IsHostName(_name))
        {
            _hasReplacedHost = true;
            Logger.DottedNameIsService(_name);
        }

        _current = new Result([.. _healthy.Values]);
        previous.Invalidate();
    }

    private static string CreatePath(string name, ConsulDiscoveryOptions options)
    {
        (string Name, string? Value)[] parameters = [("dc", options.Datacenter), ("filter", options.Filter)];
        string text = string.Join('&', parameters.Where(static parameter => !string.IsNullOrEmpty(parameter.Value))
            .Select(static parameter => $"{parameter.Name}={Uri.EscapeDataString(parameter.Value!)}"));
        return $"health/service/{AgentClient.Escape(name)}?{text}";
    }

    /// <summary>Avoids the agent's cache for a while after a timeout, because a hanging poll delays those of other services.</summary>
    private async Task<byte[]> PollAsync(ListQuery query, CancellationToken cancellation)
    {
        if (!IsProbablyHost && (_cacheTimedOutAt is not { } at || _time.GetElapsedTime(at) > s_cacheRetryInterval))
        {
            try
            {
                return await budget.PollAsync(query, isCached: true, cancellation).ConfigureAwait(false);
            }
            catch (ConsulAgentException ex) when (ex.IsTimeout)
            {
                _cacheTimedOutAt = _time.GetTimestamp();
            }
        }

        return await budget.PollAsync(query, isCached: false, cancellation).ConfigureAwait(false);
    }

    /// <param name="isList">Only a list can cover several datacenters, which may use the same names.</param>
    private void Replace(HealthInstance[] instances, bool isList)
    {
        _healthy.Clear();
        foreach (HealthInstance instance in instances)
            Set(isList ? instance.Node.Datacenter : null, instance.Node.Node, instance.Service.Id, instance);
    }

    private void Set(string? datacenter, string node, string id, HealthInstance? instance)
    {
        _hasHadInstances = true;

        // Node names ignore case.
        (string?, string, string) key = (datacenter, node.ToLowerInvariant(), id);
        if (instance is not null && IsHealthy(instance) && InstanceEndpoints.Create(instance) is { } endpoints) _healthy[key] = endpoints;
        else _healthy.Remove(key);
    }

    private bool IsHealthy(HealthInstance instance) =>
        (instance.Checks ?? []).All(check => check.Status == "passing" || (check.Status == "warning" && !options.OnlyPassing));

    /// <summary>A set of instances that never changes, and signals when it is replaced.</summary>
#pragma warning disable CA1001 // The source has no timer, and its token is used for as long as anyone holds the result.
    internal sealed class Result(HashSet<InstanceEndpoints> instances) : IChangeToken
#pragma warning restore CA1001
    {
        private readonly CancellationTokenSource _replaced = new();
        private volatile bool _hasChanged;

        public IReadOnlySet<InstanceEndpoints> Instances => instances;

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
