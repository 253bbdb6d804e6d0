using System.Runtime.InteropServices;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Agent.Certificates;
using Consul.Fast.Daemon.Agent.Certificates.Joining;
using Consul.Fast.Daemon.Agent.Certificates.Renewal;
using Consul.Fast.Daemon.AutoJoin;
using Consul.Fast.Daemon.Cli;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Config.Image;
using Consul.Fast.Daemon.Config.Origins;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Telemetry;
using Consul.Fast.Daemon.Telemetry.Load;
using Consul.Fast.Daemon.Telemetry.Logging;
using Consul.Fast.Daemon.Telemetry.Metrics;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Platform;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Host;

/// <summary>Runs an agent until it is stopped.</summary>
internal sealed class AgentCommand : ICommand
{
    private const int StandardOutput = 1, StandardError = 2;

    private readonly AgentProcessFactory _factory;
    private readonly FlagSet _flagSet = new();
    private readonly AgentFlags _flags;
    private readonly Flag<bool> _demo;
    private readonly Flag<bool> _validate;
    private readonly Flag<bool> _strict;
    private readonly Flag<bool> _printConfig;
    private readonly Flag<string> _format;

    public AgentCommand(AgentProcessFactory factory)
    {
        _factory = factory;
        _flags = new AgentFlags(_flagSet);
        _demo = _flagSet.Bool("demo", "Starts with sample services, health checks, keys and intentions. Requires -dev.");
        _validate = _flagSet.Bool(
            "validate", "Checks whether the agent could start on this host with these flags, variables and files, and exits.");
        _strict = _flagSet.Bool("strict", "Makes -validate fail if a variable, a file or a key is ignored.");
        _printConfig = _flagSet.Bool(
            "print-config", "Prints each configured setting with its source and what it overrides, and exits. Secrets are hidden.");
        _format = _flagSet.String("format", "Makes -print-config print text (pretty) or JSON (json).", "pretty");
    }

    public string Name => "agent";

    public string Synopsis => "Runs a server or a client agent";

    public string Help => HelpText.ForCommand(
        "Usage: consul-fast agent [options]\n\n"
        + "  Runs this node's agent in the foreground. It serves the HTTP API and DNS, runs\n"
        + "  health checks, and gossips with the other members. With -server, it also\n"
        + "  stores the replicated state. SIGHUP reloads it; SIGINT and SIGTERM stop it.\n\n"
        + "  Every setting is also an environment variable, such as CONSUL_FAST_DATA_DIR\n"
        + "  or CONSUL_FAST_ACL_ENABLED. Append _FILE to its name to read the value from a\n"
        + "  file. Flags override variables, and variables override configuration files."
        + Examples.Format(Name),
        _flagSet);

    public IEnumerable<string> FlagNames => _flagSet.All.Select(static flag => flag.Name);

    public async Task<int> RunAsync(string[] args, CommandContext context)
    {
        if (!_flagSet.TryParse(args, out string error))
        {
            context.Error.WriteLine(error);
            _flagSet.WriteUsage(context.Error);
            return Reject(context, $"error parsing flags: {error}{_flagSet.Hint}");
        }

        ConfigEnvironment environment = ConfigEnvironment.ForHost(context.GetVariables(ImageVariables.Prefix));
        try
        {
            // First, so that the secret in "-set encrypt KEY" is not printed as an extra argument.
            ConfigInput input = _flags.ToInput();
            if (FindUsageError() is { } misuse) return Reject(context, misuse);
            if (_demo.Value && (_flags.Dev ?? new EnvironmentSource(environment.Variables).Dev()) != true)
                return Reject(context, "-demo requires -dev");
            LoadedConfig loaded = ConfigLoader.Load(input, environment, _printConfig.Value ? settings => Print(settings, context) : null);
            if (_demo.Value && DemoData.Check(loaded.Config) is { } unsuitable) return Reject(context, unsuitable);
            if (_validate.Value) return await ValidateAsync(loaded, context);
            if (_printConfig.Value) return PrintWarnings(loaded, context);
            // Child processes inherit the process's environment. A reload uses the copy that was taken above.
            foreach (string name in loaded.SecretVariables) Environment.SetEnvironmentVariable(name, null);
            await using AgentLogging logging = AgentLogging.Create(
                loaded.Config.Logging, context.RawOut, isJournal: SystemdService.IsJournal(StandardOutput, context.Environment));
            using ITimer readiness = SystemdService.LimitStartWait(context.Environment, TimeProvider.System);
            return await RunAsync(loaded, logging, environment, context);
        }
        catch (ConfigException e)
        {
            return Reject(context, e.Message);
        }
    }

    private async Task<int> RunAsync(LoadedConfig loaded, AgentLogging logging, ConfigEnvironment environment, CommandContext context)
    {
        // Register signals before any output, because .NET's console permanently fixes the SIGINT handling on first use.
        using var signals = new ProcessSignals(
            PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP, ProcessSignals.UserOne, ProcessSignals.UserTwo);
        ILogger logger = logging.CreateLogger("agent");
        StartupWarnings.LogForSources(loaded, logger);
        if (loaded.Config.Node.StopOnStdinClose) StdinWatcher.Start(logger);
        StartupWarnings.LogForHost(loaded.Config, logger);
        OutOfMemoryExit.Install(context.RawError, ExitCode.Error);
        BufferPool.Shared.RetainedBytesMax = MemoryBudget.Process.FreeBufferBytes;
        AgentConfig config = Prepare(loaded.Config, logger);
        string hostName = environment.HostName();
        await using var sinks = new MetricSinks(config.Telemetry, hostName, logger);
        using var error = new QueuedTextWriter(context.Error, logger);
        var metrics = new MetricsRegistry(config.Telemetry, hostName, TimeProvider.System, sinks.All);
        metrics.Declare(KnownMetrics.For(config.Server.Enabled));
        using var gauges = new RuntimeGauges(
            metrics, config.ApiVersion, new DropReports(metrics, [.. logging.Sinks, error.Sink, .. sinks.All], logger));
        using ResourceGauges? resources = config.Server.Enabled ? new(metrics, TimeProvider.System, ResourceUsage.ReadProcess) : null;
        using var hostGauges = HostGauges.Start(config, metrics, TimeProvider.System, logger);
        logging.Start(config.Logging.Json ? "" : Banner.Format(config));
        IServerSettings? servers = CreateEnrollment(config, Load, logging);
        LoadedConfig running = loaded with { Config = config };
        int stopExitCode = SystemdService.GetStopExitCode(Environment.GetEnvironmentVariable);
        var start = new StartStep(signals.Caught, logger, stopExitCode);
        int? exitCode = servers is null ? null : await start.RunAsync(ConfigureAsync, context.Cancellation);
        if (exitCode is null)
        {
            var process = new AgentProcessContext(
                running.Config, logging, metrics, () => Reread(running, Load(servers?.Source), logger), TimeProvider.System)
            {
                ConfigFiles = GetWatchedPaths(environment.Variables),
                ReadRestartConfig = () => Load(servers?.Source).Config,
                Enrollment = servers,
                StopExitCode = stopExitCode,
                Runtime = RuntimeDirectory.Find(context.Environment, logger),
                Demo = _demo.Value,
            };
            exitCode = await RunAsync(process, start, signals, logger, error, context.Cancellation);
        }

        logger.ExitCode(exitCode.Value);
        return exitCode.Value;

        // Reloads the configuration, preserving the node ID.
        LoadedConfig Load(ConfigObject? received)
        {
            LoadedConfig next = ConfigLoader.Load(_flags.ToInput() with { FromServers = received }, environment);
            return next with { Config = next.Config with { Node = next.Config.Node with { Id = config.Node.Id } } };
        }

        async Task ConfigureAsync(CancellationToken cancellation)
        {
            running = await servers.ConfigureAsync(cancellation);
            StartupChecks.Check(running.Config);
        }
    }

    private async Task<int> RunAsync(
        AgentProcessContext process, StartStep start, ProcessSignals signals, ILogger logger, TextWriter error,
        CancellationToken cancellation)
    {
        bool created = false;
        try
        {
            using var pidFile = new PidFile(process.Config.Node.PidFile, logger);
            await using IAgentProcess agent = _factory(process);
            created = true;
            return await new AgentRunner(agent, process, signals.Caught, error).RunAsync(start, pidFile, cancellation);
        }
        catch (Exception e)
        {
            OutOfMemoryExit.ExitIfCausedBy(e);
            if (created) logger.RunBroken(e);
            else logger.StartFailed(e);
            return ExitCode.Error;
        }
    }

    /// <summary>Returns null for an agent whose configuration is complete without the servers.</summary>
    private static IServerSettings? CreateEnrollment(AgentConfig config, Func<ConfigObject, LoadedConfig> load, AgentLogging logging)
    {
        if (!config.AutoConfig.Enabled && config.Acl.JoinToken is null) return null;
        TimeProvider time = TimeProvider.System;
        var discovery = new ServerDiscovery(DiscoveryEnvironment.ForProcess(time));
        return config.AutoConfig.Enabled
            ? new AutoConfigEnrollment(config, load, discovery, time, logging.CreateLogger("agent.auto_config"))
            : new JoinEnrollment(config, load, discovery, time, logging.CreateLogger(JoinEnrollment.LoggerName));
    }

    private string[] GetWatchedPaths(IReadOnlyDictionary<string, string> variables) =>
        [.. new ImageVariables(variables).WatchedPaths, .. new EnvironmentSource(variables).ConfigFiles(), .. _flags.ConfigFiles];

    private string? FindUsageError()
    {
        // A setting that lacks its -set, or a later flag, may be a secret.
        string[] extra = [.. _flagSet.Arguments.Select(static each => each.Split('=', 2) is [var name, _] ? $"{name}=<hidden>" : each)];
        if (extra.Length > 0) return $"Unexpected extra arguments: [{string.Join(' ', extra)}]";
        if (_strict.Value && !_validate.Value) return "-strict requires -validate";
        if (_printConfig.Value && _validate.Value) return "-print-config and -validate are mutually exclusive";
        if (_format.IsSet && !_printConfig.Value) return "-format requires -print-config";
        return _format.Value is "pretty" or "json" ? null : "-format must be pretty or json";
    }

    /// <summary>Checks the configuration against the host, prepares the data directory and fills in the node ID.</summary>
    public static AgentConfig Prepare(AgentConfig config, ILogger? logger = null)
    {
        StartupChecks.Check(config);
        if (!config.Node.DevMode && DataDirectory.Prepare(config.Node.DataDir) is { } warning) logger?.ConfigWarning(warning);
        return config with { Node = config.Node with { Id = NodeIdFile.Resolve(config.Node) } };
    }

    /// <summary>Builds the configuration for a reload, and logs its warnings and the changed keys that need a restart.</summary>
    private static AgentConfig Reread(LoadedConfig running, LoadedConfig next, ILogger logger)
    {
        StartupWarnings.LogForSources(next, logger);
        foreach (string warning in SettingOrigins.DescribeOverriddenEdits(running, next)) logger.ConfigWarning(warning);
        AgentConfig config = ConfigReload.Apply(running, next);
        foreach (string key in config.WaitForRestart) logger.KeyWaitsForStart(key);
        if (config.WaitForRestart.Contains("encrypt"))
            logger.ConfigWarning("encrypt does not replace the stored keyring of an agent that has joined; rotate keys with \"keyring\"");
        return config;
    }

    private void Print(IReadOnlyList<EffectiveSetting> settings, CommandContext context)
    {
        if (_format.Value == "json") ConfigPrinter.PrintJson(settings, context.Out);
        else ConfigPrinter.PrintText(settings, context.Out);
    }

    private static int PrintWarnings(LoadedConfig loaded, CommandContext context)
    {
        StartupWarnings.LogForSources(loaded, new WarningPrinter(context.Error));
        if (loaded.Config.Node.DevMode) context.Error.WriteLine("dev mode changes the defaults of settings that are not listed");
        return ExitCode.Success;
    }

    /// <summary>Unlike the <c>validate</c> command, this also rejects unusable TLS files and foreign Raft data.</summary>
    /// <exception cref="ConfigException">The agent could not start.</exception>
    private async Task<int> ValidateAsync(LoadedConfig loaded, CommandContext context)
    {
        AgentConfig config = loaded.Config;
        var printer = new WarningPrinter(context.Error);
        StartupWarnings.LogForSources(loaded, printer);
        StartupWarnings.LogForHost(config, printer);
        StartupChecks.Check(config);
        if (config.Acl.JoinToken is null && CredentialStore.Check(config) is { } unusable) throw new ConfigException(unusable);
        var preflight = ConfigPreflight.Run(config);
        foreach (string warning in preflight.Warnings) printer.ConfigWarning(warning);
        string[] errors = [.. StartupChecks.DryRun(config), .. preflight.Errors, .. _strict.Value ? UnusedInput.Describe(config) : []];
        if (errors.Length > 0) throw new ConfigException(ErrorList.Format(errors));
        await StartupWarnings.LogForComponentsAsync(config, TimeProvider.System, printer);
        context.Out.WriteLine("Configuration is valid!");
        return ExitCode.Success;
    }

    private static int Reject(CommandContext context, string message)
    {
        string text = $"==> {message}";
        bool isJournal = SystemdService.IsJournal(StandardError, context.Environment);
        return context.Fail(isJournal ? JournalPriority.Format(LogLevel.Error, text) : text);
    }
}
