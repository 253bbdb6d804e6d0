using System.Text.Json;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Extensions;

/// <summary>
/// Keeps one service instance registered, and its TTL check current. It registers after the web server has started, and deregisters
/// before the web server stops.
/// </summary>
internal sealed class ServiceRegistrar(
    string name, ConsulRegistrationOptions options, AgentClient agent, HealthCheckService health, IServer? server, ILogger logger)
    : IHostedLifecycleService, IDisposable
{
    /// <summary>How long an unresponsive agent may delay the shutdown.</summary>
    internal static readonly TimeSpan DeregistrationTimeout = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _stopping = new();

    /// <summary>Cancels requests. A shutdown first waits for them, so that no registration arrives after the deregistration.</summary>
    private readonly CancellationTokenSource _aborted = new();

    private ServiceDefinition? _service;
    private Task _loop = Task.CompletedTask;

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        ICollection<string> urls = server?.Features.Get<IServerAddressesFeature>()?.Addresses ?? [];
        ServiceDefinition service = _service = ServiceDefinition.Create(name, options, urls);
        _loop = Task.Run(() => RunAsync(service), CancellationToken.None);
        return Task.CompletedTask;
    }

    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        if (Interlocked.Exchange(ref _service, null) is not { } service) return;
        using var timeout = new CancellationTokenSource(DeregistrationTimeout, agent.Time);
        using CancellationTokenRegistration onTimeout = timeout.Token.Register(_aborted.Cancel);
        using CancellationTokenRegistration onCancellation = cancellationToken.Register(_aborted.Cancel);
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _loop.ConfigureAwait(false);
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

    private async Task RunAsync(ServiceDefinition service)
    {
        (bool isRegistered, string? registeredToken, string? lastCause, int failures) = (false, null, null, 0);
        while (!_stopping.IsCancellationRequested)
        {
            TimeSpan delay = options.CheckInterval;
            try
            {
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
                (isRegistered, registeredToken, lastCause, failures) = (true, token, null, 0);
            }
            catch (Exception ex)
            {
                if (_stopping.IsCancellationRequested) return;
                if (ex.Message != lastCause) logger.RegistrationFailed(service.Id, ex.Message);
                // The agent may have lost the instance, whatever the error says.
                (isRegistered, lastCause) = (false, ex.Message);
                delay = TimeSpan.FromTicks(Math.Min(Backoff.GetDelay(++failures).Ticks, delay.Ticks));
            }

            await Task.Delay(delay, agent.Time, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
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
