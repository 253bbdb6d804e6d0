using System.Text.Json;
using Consul.Fast.Daemon.Cli;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Telemetry.Logging;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Watch;

/// <summary><c>consul watch</c>: prints the data once, or runs a command with the initial data and after each change.</summary>
internal sealed class WatchCommand : ClientCommand
{
    private readonly Flag<string> _type;
    private readonly Flag<string> _key;
    private readonly Flag<string> _prefix;
    private readonly Flag<string> _service;
    private readonly Flag<List<string>> _tags;
    private readonly Flag<string> _passingOnly;
    private readonly Flag<string> _state;
    private readonly Flag<string> _name;
    private readonly Flag<string> _filter;
    private readonly Flag<bool> _shell;

    public WatchCommand()
        : base(ClientFlagSets.Server)
    {
        _type = Flags.String("type", "What to watch: checks, event, key, keyprefix, nodes, service or services.");
        _key = Flags.String("key", "Watches this key. Only for -type=key.");
        _prefix = Flags.String("prefix", "Watches all keys that start with this text. Only for -type=keyprefix.");
        _service = Flags.String("service", "Watches this service. Required for the type service, optional for checks.");
        _tags = Flags.Strings("tag", "A tag that service instances must have. Only for -type=service. "
            + "May be repeated.");
        _passingOnly = Flags.String("passingonly", "Whether only instances that pass all checks are shown: `true|false`. "
            + "Only for -type=service. The default is false.");
        _state = Flags.String("state", "The state of the checks to watch. Only for -type=checks.");
        _name = Flags.String("name", "The name of the events to watch. Only for -type=event.");
        _filter = Flags.String("filter", "Filter expression for the results. Only for the types services, nodes, service and checks.");
        _shell = Flags.Bool("shell", "Run the command in a shell. Set SHELL to use a different shell.", value: true);
    }

    public override string Name => "watch";

    public override string Synopsis => "Runs a command whenever a query's result changes";

    protected override string ConnectPrefix => "";

    protected override string Usage => """
        Usage: consul-fast watch [options] [child...]

          Watches Consul data for changes. If a command is given, it runs with the
          data on its standard input, initially and after each change. Otherwise,
          the data is printed and the watch exits.

          A watch type is required. The other parameters depend on the type.
        """;

    protected override int? ChildPosition => 0;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (_type.Value.Length == 0) return FailWithHelp(context, "Watch type must be specified");
        if (_passingOnly.Value.Length > 0 && !FlagParsers.TryParseBool(_passingOnly.Value, out _))
        {
            return context.Fail($"Failed to parse passingonly flag: strconv.ParseBool: parsing \"{_passingOnly.Value}\": invalid syntax");
        }

        if (_type.Value is "connect_roots" or "connect_leaf" or "agent_service")
        {
            return context.Fail($"Type {_type.Value} is not supported in the CLI tool");
        }

        WatchPlan plan;
        try
        {
            plan = WatchPlan.Read(new WatchParameters(Parameters()));
        }
        catch (WatchException ex)
        {
            return context.Fail(ex.Message);
        }

        if (plan.Query.Error is { } unusable) return context.Fail(unusable);
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        // Fail fast if the agent is unreachable. Querying the leader needs no permission.
        Reply leader = await client.GetAsync("/v1/status/leader");
        if (leader.Error is { } error) return context.Fail($"Error querying Consul agent: {error}");
        return await RunAsync(plan, client, arguments, context);
    }

    private IEnumerable<KeyValuePair<string, object?>> Parameters()
    {
        yield return new("type", _type.Value);
        foreach (Flag<string> flag in (Flag<string>[])[_key, _prefix, _service, _state, _name, _filter])
        {
            if (flag.Value.Length > 0) yield return new(flag.Name, flag.Value);
        }

        if (_tags.Value.Count > 0) yield return new("tag", _tags.Value);
        if (Shared.Stale) yield return new("stale", true);
        if (FlagParsers.TryParseBool(_passingOnly.Value, out bool passing)) yield return new("passingonly", passing);
    }

    private async Task<int> RunAsync(WatchPlan plan, ConsulClient client, string[] arguments, CommandContext context)
    {
        await using var interrupts = new Interrupts(context.Cancellation);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(interrupts.Token);
        CommandHandler? command = arguments.Length == 0 ? null : new CommandHandler(
            _shell.Value ? PlatformShell.Command(string.Join(' ', arguments), context.Environment("SHELL")) : arguments,
            interrupts, context.Error);
        int exitCode = ExitCode.Success;
        await new WatchRunner(plan, client, HandleAsync, ReportError, TimeProvider.System).RunAsync(stop.Token);
        return exitCode;

        async Task HandleAsync(WatchResult result)
        {
            string? error = null;
            if (command is null) context.Out.WriteLine(CliJson.Text(JsonElement.Parse(result.Json.Span).WriteTo));
            else error = await command.HandleAsync(result);
            if (error is not null) exitCode = context.Fail(error);
            if (command is null || error is not null) await stop.CancelAsync();
        }

        void ReportError(string error, TimeSpan retry)
        {
            if (GroupGate.IsRejection(error))
            {
                exitCode = context.Fail($"Error querying Consul agent: {error}");
                stop.Cancel();
                return;
            }

            context.Error.WriteLine(
                $"{DateTime.UtcNow:yyyy-MM-ddTHH:mm:ss.fffZ} [ERROR] watch.watch: Watch errored: "
                + $"type={plan.Type} error={TerminalText.Escape(LogValue.FormatForText(error))} "
                + $"retry={LogValue.FormatForText(retry)}");
        }
    }
}
