using Consul.Fast.Daemon.Checks;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Watch;

/// <summary>
/// Runs the watches in the agent's configuration. After a reload, an unchanged watch reconnects with the new settings and continues from
/// its last result, once its running handler has finished. Handlers are terminated when the agent stops. Not thread safe.
/// </summary>
/// <param name="scripts">Launches scripts. Shared with the health checks, and outlives the watches.</param>
internal sealed class AgentWatches(ScriptLauncher scripts, ILoggerFactory loggers, TimeProvider time) : IDisposable
{
    private readonly ILogger _logger = loggers.CreateLogger("agent");
    private readonly ILogger _watchLogger = loggers.CreateLogger("agent.watch.watch");
    private readonly CancellationTokenSource _end = new();
    private readonly ProbeClient _web = new(new ProxySettings(Environment.GetEnvironmentVariable));
    private List<Running> _running = [];

    /// <summary>Parses the watch definitions in the configuration.</summary>
    /// <exception cref="ConfigException">One of the watches cannot be run.</exception>
    public static IReadOnlyList<WatchDefinition> Read(AgentConfig config)
    {
        if (config.Watches.Count > 0 && LocalApiAddress.Settings(config) is null)
        {
            throw new ConfigException("watch plans require an HTTP or HTTPS endpoint");
        }

        try
        {
            return [.. config.Watches.Select(WatchDefinition.Read)];
        }
        catch (WatchException ex)
        {
            throw new ConfigException(ex.Message, ex);
        }
    }

    /// <summary>Stops the current watches and starts the given watches.</summary>
    /// <param name="config">The configuration that <paramref name="definitions"/> were read from.</param>
    public void Start(AgentConfig config, IReadOnlyList<WatchDefinition> definitions)
    {
        List<Running> before = _running;
        StopAll();
        foreach (WatchDefinition definition in definitions)
        {
            if (definition.Script is not null) _logger.WatchHandlerDeprecated();
            WatchPlan plan = definition.Plan;
            ClientSettings settings = LocalApiAddress.Settings(config)! with { Token = plan.Token, Datacenter = plan.Datacenter };
            if (!ConsulClient.TryCreate(settings, out ConsulClient? client, out string error))
            {
                _logger.WatchNotRun($"Failed to connect to agent: {error}");
                continue;
            }

            Running? previous = before.Find(watch => FreeMap.Same(watch.Source, definition.Source));
            if (previous is not null) before.Remove(previous);
            WatchProgress progress = previous?.Progress ?? new WatchProgress();
            var stop = CancellationTokenSource.CreateLinkedTokenSource(_end.Token);
            Task run = RunAsync(definition, client!, previous?.Run ?? Task.CompletedTask, progress, stop.Token);
            _running.Add(new Running(definition.Source, progress, stop, run));
        }
    }

    public void Dispose()
    {
        _end.Cancel();
        StopAll();
        _end.Dispose();
    }

    private void StopAll()
    {
        foreach (Running watch in _running)
        {
            watch.Stop.Cancel();
            watch.Stop.Dispose();
        }

        _running = [];
    }

    private async Task RunAsync(
        WatchDefinition definition, ConsulClient client, Task previous, WatchProgress progress, CancellationToken stop)
    {
        using ConsulClient own = client;
        Func<WatchResult, Task> handle = CreateHandler(definition);
        WatchPlan plan = definition.Plan;
        await previous.ConfigureAwait(false);
        var runner = new WatchRunner(plan, client, handle, (error, retry) => _watchLogger.WatchErrored(plan.Type, error, retry), time)
        {
            Progress = progress,
        };
        await BackgroundTask.SuperviseAsync($"{plan.Type} watch", runner.RunAsync, time, _logger, stop).ConfigureAwait(false);
    }

    private Func<WatchResult, Task> CreateHandler(WatchDefinition definition)
    {
        CancellationToken end = _end.Token;
        if (definition.Http is { } config)
        {
            var http = new HttpHandler(config, _web, _logger);
            return result => http.HandleAsync(result, end);
        }

        IReadOnlyList<string> args = definition.Args is { Count: > 0 } own ? own
            : PlatformShell.Command(definition.Script ?? "", Environment.GetEnvironmentVariable("SHELL"));
        object name = definition.Script is { } line ? Secrets.RedactCommand(line) : Secrets.RedactArgs(args);
        var script = new ScriptHandler(args, name, scripts, _logger);
        return result => script.HandleAsync(result, end);
    }

    /// <summary>A running watch, or a stopped watch whose handler has not finished.</summary>
    private sealed record Running(FreeMap Source, WatchProgress Progress, CancellationTokenSource Stop, Task Run);
}
