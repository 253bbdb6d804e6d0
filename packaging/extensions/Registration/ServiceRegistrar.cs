using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Extensions;

/// <summary>
/// Keeps one service instance registered, and its TTL check current. It registers after the web server has started, and deregisters
/// before the web server stops.
/// </summary>
internal sealed class ServiceRegistrar(
    string name, ConsulRegistrationOptions options, AgentClient agent, HealthCheckService health, Func<Listener[]> findListeners,
    ILogger logger) : IHostedLifecycleService, IDisposable
{
    /// <summary>How long an unresponsive agent may delay the shutdown.</summary>
    internal static readonly TimeSpan DeregistrationTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Short, because the instance is critical from the agent's return until the next update if its TTL has expired.</summary>
    private static readonly TimeSpan s_reconnectInterval = TimeSpan.FromMilliseconds(500);

    private readonly CancellationTokenSource _stopping = new();

    /// <summary>Cancels requests. A shutdown first waits for them, so that no registration arrives after the deregistration.</summary>
    private readonly CancellationTokenSource _aborted = new();

    private ServiceDefinition? _service;
    private Task _loop = Task.CompletedTask;
    private Task? _loopbackCheck;

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        Listener[] listeners = ServiceDefinition.SelectListeners(options, findListeners());
        _loop = Task.Run(() => RunAsync(listeners), CancellationToken.None);
        return Task.CompletedTask;
    }

    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        if (_stopping.IsCancellationRequested) return;
        using var timeout = new CancellationTokenSource(DeregistrationTimeout, agent.Time);
        using CancellationTokenRegistration onTimeout = timeout.Token.Register(_aborted.Cancel);
        using CancellationTokenRegistration onCancellation = cancellationToken.Register(_aborted.Cancel);
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _loop.ConfigureAwait(false);
        if (_loopbackCheck is not null) await _loopbackCheck.ConfigureAwait(false);
        if (Interlocked.Exchange(ref _service, null) is not { } service) return;
        try
        {
            await PutAsync($"agent/service/deregister/{AgentClient.Escape(service.Id)}", [], token: null).ConfigureAwait(false);
            logger.Deregistered(service.Id);
        }
        catch (Exception ex)
        {
            logger.DeregistrationFailed(service.Id, ex is OperationCanceledException ? "The agent did not respond in time." : ex.Message);
        }
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose()
    {
        _stopping.Cancel();
        _aborted.Cancel();
    }

    private async Task RunAsync(Listener[] listeners)
    {
        (bool isRegistered, string? registeredToken, string? lastCause, int failures) = (false, null, null, 0);
        while (!_stopping.IsCancellationRequested)
        {
            TimeSpan delay = options.CheckInterval;
            try
            {
                ServiceDefinition service = _service ??= await DefineAsync(listeners).ConfigureAwait(false);
                CheckUpdate update = await CheckHealthAsync(service.Id).ConfigureAwait(false);
                string? token = agent.GetSettings().ReadToken();
                // The agent syncs an instance to the catalog with the token of its registration, so a new token must register again.
                bool registers = !isRegistered || token != registeredToken;
                if (registers)
                {
                    ServiceDefinition current = service with { Check = service.Check with { Status = update.Status } };
                    byte[] definition = JsonSerializer.SerializeToUtf8Bytes(current, AgentJson.Default.ServiceDefinition);
                    await PutAsync("agent/service/register", definition, token).ConfigureAwait(false);
                }

                byte[] body = JsonSerializer.SerializeToUtf8Bytes(update, AgentJson.Default.CheckUpdate);
                await PutAsync($"agent/check/update/{AgentClient.Escape(service.Check.Id)}", body, token).ConfigureAwait(false);
                if (registers) logger.Registered(service.Id);
                _loopbackCheck ??= WarnAboutLoopbackAsync(service);
                (isRegistered, registeredToken, lastCause, failures) = (true, token, null, 0);
            }
            catch (Exception ex)
            {
                if (_stopping.IsCancellationRequested) return;
                if (ex.Message != lastCause) logger.RegistrationFailed(_service?.Id ?? name, ex.Message);
                // The agent may have lost the instance, whatever the error says.
                (isRegistered, lastCause) = (false, ex.Message);
                TimeSpan backoff = ex.InnerException is HttpRequestException or SocketException
                    ? s_reconnectInterval : Backoff.GetDelay(++failures);
                if (backoff < delay) delay = backoff;
            }

            await Task.Delay(delay, agent.Time, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>In a container, nothing listens at the node's address, unless the host publishes the port.</summary>
    private async Task<ServiceDefinition> DefineAsync(Listener[] listeners)
    {
        CancellationToken stop = _stopping.Token;
        AgentSettings settings = agent.GetSettings();
        var service = ServiceDefinition.Create(name, options, listeners);
        bool isLoopback = IPAddress.TryParse(service.Address, out IPAddress? bound) && IPAddress.IsLoopback(bound);
        if (isLoopback && Array.Find(listeners, static each => each.Scheme == Uri.UriSchemeHttps) is { } https
            && await Reachability.HasLocalhostCertificateAsync(new(bound!, https.Port), name, stop).ConfigureAwait(false))
        {
            service.Meta[InstanceEndpoints.CertificateKey] = InstanceEndpoints.Localhost;
        }

        if (options.Address is not null || service.Port == 0 || (bound is not null && !isLoopback)) return service;
        if (await Reachability.FindRouteAsync(settings, stop).ConfigureAwait(false) is var (local, remote))
        {
            // A configured port that is not a listener's is mapped on the host.
            bool mayMove = bound is null && listeners.Length > 0;
            if (mayMove && !await Reachability.IsOpenAsync(new(remote, service.Port), stop).ConfigureAwait(false))
                service = ServiceDefinition.Create(name, options, listeners, local);
        }
        else if (settings.SocketPath is null || Environment.GetEnvironmentVariable("DOTNET_RUNNING_IN_CONTAINER") != "true")
        {
            return service;
        }

        logger.AddressIsUncertain(service.Id, $"{service.Address ?? "the node's address"} and port {service.Port}");
        return service;
    }

    /// <summary>
    /// A loopback listener suits only a cluster that is itself on loopback. The leader's address shows that, and needs no permission,
    /// unlike the node's. Runs beside the updates of the check, which must not wait for a server.
    /// </summary>
    private async Task WarnAboutLoopbackAsync(ServiceDefinition service)
    {
        if (options.Address is not null || !IPAddress.TryParse(service.Address, out IPAddress? own) || !IPAddress.IsLoopback(own)) return;
        CancellationToken stop = _stopping.Token;
        while (!stop.IsCancellationRequested)
        {
            try
            {
                using var response = await agent.SendAsync(new AgentRequest(HttpMethod.Get, "status/leader"), stop).ConfigureAwait(false);
                byte[] body = await response.Content.ReadAsByteArrayAsync(stop).ConfigureAwait(false);
                if (IPEndPoint.TryParse(JsonSerializer.Deserialize(body, AgentJson.Default.String) ?? "", out IPEndPoint? leader))
                {
                    if (!IPAddress.IsLoopback(leader.Address)) logger.AddressIsLoopback(service.Id, service.Address);
                    return;
                }
            }
            catch (Exception ex)
            {
                if (!stop.IsCancellationRequested) logger.LeaderLookupFailed(ex.Message);
            }

            await Task.Delay(options.CheckInterval, agent.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<CheckUpdate> CheckHealthAsync(string id)
    {
        // The TTL would expire at this point.
        using var timeout = new CancellationTokenSource(options.Ttl - options.CheckInterval, agent.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token, timeout.Token);
        try
        {
            CancellationToken cancellation = either.Token;
            HealthReport report = await Task.Run(() => health.CheckHealthAsync(options.HealthCheckFilter, cancellation), cancellation)
                .WaitAsync(cancellation).ConfigureAwait(false);
            string status = report.Status switch { HealthStatus.Healthy => "passing", HealthStatus.Degraded => "warning", _ => "critical" };
            // Descriptions and exceptions may contain secrets, and the output is visible to everyone who may read the service.
            IEnumerable<string> entries = report.Entries.Select(static entry => $"{entry.Key}: {entry.Value.Status}");
            return new CheckUpdate(status, string.Join('\n', entries));
        }
        catch (Exception ex) when (!_stopping.IsCancellationRequested)
        {
            if (timeout.IsCancellationRequested) return new CheckUpdate("critical", "The health checks timed out.");
            logger.HealthChecksFailed(id, ex);
            return new CheckUpdate("critical", "The health checks could not run; see the application's log.");
        }
    }

    private async Task PutAsync(string path, byte[] body, string? token)
    {
        var request = new AgentRequest(HttpMethod.Put, path) { Body = body, Token = token };
        using HttpResponseMessage response = await agent.SendAsync(request, _aborted.Token).ConfigureAwait(false);
    }
}
