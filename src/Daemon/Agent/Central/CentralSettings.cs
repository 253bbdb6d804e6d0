using Consul.Fast.Daemon.Agent.Persistence;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Central;

/// <summary>
/// Tracks the central service configuration from config entries for this agent's proxies and gateways, and watches it for changes. Thread
/// safe; the lock is never held during callbacks, RPCs or file access.
/// </summary>
/// <param name="getToken">Selects a query's token, given the token that the service was registered with.</param>
/// <param name="store">Persists the results, so that a restart does not need a server; null in dev mode.</param>
/// <param name="changes">The agent's queue. <see cref="Apply"/>, <see cref="Forget"/> and <see cref="Changed"/> run on it.</param>
internal sealed class CentralSettings(
    RpcServices services, string datacenter, Func<string, string> getToken, AgentStore? store, WorkQueue changes, TimeProvider time,
    ILogger logger)
{
    private static readonly TimeSpan s_wait = TimeSpan.FromMinutes(10);
    private static readonly BackoffPolicy s_backoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Followed> _followed = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Results fetched for services that are being registered.</summary>
    private readonly Dictionary<string, Followed> _prefetched = new(StringComparer.OrdinalIgnoreCase);
    private bool _isStarted;

    /// <summary>Called with the ID of a service whose central configuration has changed. Set once, before starting.</summary>
    public Action<string> Changed { get; set; } = static _ => { };

    /// <summary>Fetches the central configuration of a service that is about to be registered, unless it is already known.</summary>
    /// <returns>The error message, or null on success.</returns>
    public async ValueTask<string?> QueryAsync(NodeService service, string token)
    {
        if (SettingsMerge.QueryFor(service) is not { } query) return null;
        lock (_gate)
        {
            if (_followed.GetValueOrDefault(service.Id) is { Settings: not null } known && known.IsFor(query, token)) return null;
        }

        var prefetched = new Followed(service.Id, query, token);
        RpcResult<ServiceConfigResponse> result = await CallAsync(prefetched, index: 0);
        if (result.Error is { } error)
        {
            // As in Consul 1.10, a proxy without a destination ID can be registered during an outage. The watch retries the request.
            return service is { Kind: ServiceKinds.ConnectProxy, Proxy.DestinationServiceId: "" }
                ? null : $"could not retrieve initial service_defaults config for service \"{service.Id}\": {error}";
        }

        (prefetched.Settings, prefetched.StartIndex) = (result.Value, result.Meta.Index);
        lock (_gate) _prefetched[service.Id] = prefetched;
        return null;
    }

    /// <summary>Returns the service merged with its known central configuration, and starts watching that configuration.</summary>
    public NodeService Apply(NodeService service, string token)
    {
        if (SettingsMerge.QueryFor(service) is not { } query)
        {
            Forget(service.Id);
            return service;
        }

        Followed? prefetched, followed;
        lock (_gate)
        {
            _prefetched.Remove(service.Id, out prefetched);
            followed = _followed.GetValueOrDefault(service.Id);
        }

        if (followed is null || !followed.IsFor(query, token))
        {
            ServiceConfigResponse? persisted = followed is null && prefetched is null
                ? store?.LoadSettings(service.Id)
                : followed?.Settings;
            followed?.Stop.Cancel();
            followed = prefetched is not null && prefetched.IsFor(query, token)
                ? prefetched
                : new Followed(service.Id, query, token) { Settings = persisted };
            if (prefetched == followed) Keep(followed);
        }

        lock (_gate)
        {
            bool isNew = _followed.GetValueOrDefault(service.Id) != followed;
            _followed[service.Id] = followed;
            followed.Registered = service;
            if (isNew && _isStarted) Follow(followed);
            return followed.Shown;
        }
    }

    /// <summary>Returns a watched service merged with its current central configuration, or null.</summary>
    public NodeService? Current(string serviceId)
    {
        lock (_gate) return _followed.GetValueOrDefault(serviceId)?.Shown;
    }

    public void Forget(string serviceId)
    {
        lock (_gate)
        {
            _prefetched.Remove(serviceId);
            if (!_followed.Remove(serviceId, out Followed? removed)) return;
            removed.Stop.Cancel();
        }

        Try(() => store?.DeleteSettings(serviceId), serviceId);
    }

    /// <summary>Stops watching the services that a reload has removed.</summary>
    public void ForgetOthers(Func<string, bool> isRegistered)
    {
        string[] ids;
        lock (_gate) ids = [.. _followed.Keys];
        foreach (string id in ids.Where(id => !isRegistered(id))) Forget(id);
    }

    /// <summary>Starts the watches. Call once the RPC services are available.</summary>
    public void Start()
    {
        lock (_gate)
        {
            _isStarted = true;
            foreach (Followed followed in _followed.Values) Follow(followed);
        }
    }

    /// <summary>Cancels all watches.</summary>
    public void Stop()
    {
        lock (_gate)
        {
            _isStarted = false;
            foreach (Followed followed in _followed.Values) followed.Stop.Cancel();
        }
    }

    private void Follow(Followed followed) => _ = Task.Run(() => BackgroundTask.SuperviseAsync(
        $"central configuration of service {followed.ServiceId}", stop => FollowAsync(followed, stop), time, logger, followed.Stop.Token));

    private Task FollowAsync(Followed followed, CancellationToken stop)
    {
        var loop = new QueryLoop(s_backoff, time, stop) { Index = followed.StartIndex, RereadsAfterRollback = true };
        // After an exception, the last result may not have been applied, so a restarted watch must fetch it without blocking.
        followed.StartIndex = 0;
        return loop.FollowAsync(
            index => CallAsync(followed, index), ApplyAsync, error => logger.SettingsUnknown(followed.ServiceId, error));

        async ValueTask<string?> ApplyAsync(RpcResult<ServiceConfigResponse> reply)
        {
            lock (_gate)
            {
                if (stop.IsCancellationRequested) return null;
                followed.Settings = reply.Value;
            }

            await changes.RunAsync(() =>
            {
                if (stop.IsCancellationRequested) return;
                Keep(followed);
                Changed(followed.ServiceId);
            });
            return null;
        }
    }

    private async ValueTask<RpcResult<ServiceConfigResponse>> CallAsync(Followed followed, ulong index)
    {
        ServiceConfigRequest query = followed.Query;
        RpcResult<ServiceConfigResponse> reply = await services.CallAsync(ConfigEntryMethods.ResolveServiceConfig, new ServiceConfigRequest
        {
            Name = query.Name,
            Mode = query.Mode,
            MeshGateway = query.MeshGateway,
            UpstreamIds = query.UpstreamIds,
            UpstreamServiceNames = query.UpstreamServiceNames,
            Datacenter = datacenter,
            Token = getToken(followed.Token),
            AllowStale = true,
            MinQueryIndex = index,
            MaxQueryTime = s_wait,
            Cancellation = followed.Stop.Token,
        });
        return reply.Error is null ? RpcResult<ServiceConfigResponse>.Ok(UpstreamFormats.ToIds(reply.Value), reply.Meta) : reply;
    }

    private void Keep(Followed followed) => Try(() => store?.SaveSettings(followed.ServiceId, followed.Settings!), followed.ServiceId);

    /// <summary>
    /// Runs a file operation and only logs errors: without the file, a service just has to wait for a server after a restart.
    /// </summary>
    private void Try(Action change, string serviceId)
    {
        try
        {
            change();
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            logger.SettingsNotPersisted(serviceId, ex.Message);
        }
    }

    /// <summary>A service whose central configuration is being watched.</summary>
    private sealed class Followed(string serviceId, ServiceConfigRequest query, string token)
    {
        public string ServiceId => serviceId;

        public ServiceConfigRequest Query => query;

        public string Token => token;

        /// <summary>Never disposed: it has no timer.</summary>
        public CancellationTokenSource Stop { get; } = new();

        public NodeService? Registered { get; set; }

        public ServiceConfigResponse? Settings { get; set; }

        public ulong StartIndex { get; set; }

        public NodeService Shown => Settings is null ? Registered! : SettingsMerge.Merge(Registered!, Settings);

        public bool IsFor(ServiceConfigRequest other, string secret) => token == secret && SettingsMerge.Same(query, other);
    }
}
