using Consul.Fast.Daemon.Checks;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Watch;

/// <summary>
/// Runs the watches in the agent's configuration. A reload restarts all watches, but lets a running handler finish first, so a watch never
/// has two handlers running at once. Handlers are terminated when the agent stops. Not thread safe.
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
        if (config.Watches.Count > 0 && OwnAgent.Settings(config) is null)
        {
            throw new ConfigException("watch plans require an HTTP or HTTPS endpoint");
        }

        try
        {
            return [.. config.Watches.Select(WatchDefinition.Read)];
        }
        catch (WatchException fault)
        {
            throw new ConfigException(fault.Message, fault);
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
            ClientSettings settings = OwnAgent.Settings(config)! with { Token = plan.Token, Datacenter = plan.Datacenter };
            if (!ConsulClient.TryCreate(settings, out ConsulClient? client, out string error))
            {
                _logger.WatchNotRun($"Failed to connect to agent: {error}");
                continue;
            }

            Task previous = before.Find(watch => FreeMap.Same(watch.Source, definition.Source))?.Run ?? Task.CompletedTask;
            var stop = CancellationTokenSource.CreateLinkedTokenSource(_end.Token);
            _running.Add(new Running(definition.Source, stop, RunAsync(definition, client!, previous, stop.Token)));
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

    private async Task RunAsync(WatchDefinition definition, ConsulClient client, Task previous, CancellationToken stop)
    {
        using ConsulClient own = client;
        Func<WatchResult, Task> handle = HandlerOf(definition);
        WatchPlan plan = definition.Plan;
        await previous.ConfigureAwait(false);
        await BackgroundTask.SuperviseAsync($"{plan.Type} watch", RunOnceAsync, time, _logger, stop).ConfigureAwait(false);

        // A restart gets a new runner, which passes the current result to the handler again.
        Task RunOnceAsync(CancellationToken token) =>
            new WatchRunner(plan, client, handle, (error, retry) => _watchLogger.WatchErrored(plan.Type, error, retry), time)
                .RunAsync(token);
    }

    private Func<WatchResult, Task> HandlerOf(WatchDefinition definition)
    {
        CancellationToken end = _end.Token;
        if (definition.Http is { } config)
        {
            var http = new HttpHandler(config, _web, _logger);
            return result => http.HandleAsync(result, end);
        }

        IReadOnlyList<string> args = definition.Args is { Count: > 0 } own ? own
            : ScriptCommand.InShell(definition.Script ?? "", Environment.GetEnvironmentVariable("SHELL"));
        var script = new ScriptHandler(args, definition.Script ?? (object)args, scripts, _logger);
        return result => script.HandleAsync(result, end);
    }

    /// <summary>A running watch, or a stopped watch whose handler has not finished.</summary>
    private sealed record Running(FreeMap Source, CancellationTokenSource Stop, Task Run);
}
