using Consul.Fast.Daemon.Agent.Execution;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Cli.Execution;

/// <summary><c>consul exec</c>: runs a command on remote agents and prints the results.</summary>
internal sealed class ExecCommand : ClientCommand
{
    private readonly EventFilters _filters;
    private readonly Flag<string> _prefix;
    private readonly Flag<bool> _shell;
    private readonly Flag<bool> _verbose;
    private readonly Flag<long> _wait;
    private readonly Flag<long> _waitReplication;

    public ExecCommand()
        : base(ClientFlagSets.Server)
    {
        _filters = new EventFilters(Flags);
        _prefix = Flags.String("prefix", "Prefix in the key-value store for the command and its results.", "_rexec");
        _shell = Flags.Bool("shell", "Run the command in a shell: the agent's $SHELL, or /bin/sh if unset.", true);
        _verbose = Flags.Bool("verbose", "Also reports each step of the execution.");
        _wait = Flags.Duration("wait", "How long to wait without any response before ending the execution.", 2 * GoDuration.Second);
        _waitReplication = Flags.Duration("wait-repl", "How long to wait for the command to replicate before notifying agents, "
            + "so that they can read it from any server.", 200 * GoDuration.Millisecond);
    }

    /// <summary>The clock for the wait for responses.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    public override string Name => "exec";

    public override string Synopsis => "Runs a command on many nodes and collects the output";

    protected override int? ChildPosition => 0;

    protected override string Usage => """
        Usage: consul-fast exec [options] [-|command...]

          Runs a command on all nodes that have remote execution enabled. Regular
          expressions can filter the nodes by name, service and tag. If the command is
          '-', a script is read from standard input.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        ProcessSignals.ExpectEnd();
        string line = string.Join(' ', arguments);
        if (line == "-" && !_shell.Value) return context.Fail("Cannot configure -shell=false when reading from stdin");
        byte[] script = line == "-" ? await ReadAllAsync(context.In) : [];
        if (script.Length == 0 && line is "" or "-") return FailWithHelp(context, "Must specify a command to execute");
        if (_filters.Validate() is { } problem) return context.Fail(problem);
        var job = new ExecutionJob(_shell.Value && script.Length == 0 ? line : "", _shell.Value ? [] : arguments, script, _wait.Value);

        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        Reply self = await client.GetAsync("/v1/agent/self");
        if (!self.TryRead(ExecutionSender.Read, out ExecutionSender? sender, out string error))
            return context.Fail($"Error querying Consul agent: {error}");

        await using var interrupts = new Interrupts(context.Cancellation);
        client.Interrupted = interrupts.Token;
        try
        {
            var progress = new Progress(context.Out, _verbose.Value);
            await using HeldSession session = await sender.CreateSessionAsync(
                client, Shared.Datacenter, progress, failure => context.Error.WriteLine($"Session renew failed: {failure}"));
            progress.Report($"Created remote execution session: {session.Id}");
            await using var execution = new SentExecution(client, session, _prefix.Value, context, progress);
            await execution.UploadAsync(job);
            await Task.Delay(Waitable(_waitReplication), interrupts.Token);
            await execution.FireAsync(_filters);
            return await new ExecutionReport(context, progress, Time).FollowAsync(execution, Waitable(_wait), interrupts.Token)
                ? ExitCode.Success : ExitCode.NoMatch;
        }
        catch (CallFailedException failed)
        {
            return context.Fail(failed.Message);
        }
        catch (OperationCanceledException) when (interrupts.Token.IsCancellationRequested)
        {
            return ExitCode.Error;
        }
    }

    /// <summary>Clamps a duration so that it still fits in a timer when doubled.</summary>
    private static TimeSpan Waitable(Flag<long> duration) => GoDuration.ToTimeSpan(Math.Clamp(duration.Value, 0, 480 * GoDuration.Hour));

    private static async Task<byte[]> ReadAllAsync(Stream input)
    {
        using var script = new MemoryStream();
        await input.CopyToAsync(script);
        return script.ToArray();
    }
}
