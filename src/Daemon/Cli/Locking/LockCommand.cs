using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Cli.Locking;

/// <summary><c>consul lock</c>: runs a command while holding a lock or a semaphore slot.</summary>
internal sealed class LockCommand : ClientCommand
{
    /// <summary>Locks and semaphores use the same key name, so that conflicting use of a prefix is detected.</summary>
    public const string KeyName = ".lock";

    private readonly Flag<bool> _childExitCode;
    private readonly Flag<long> _limit;
    private readonly Flag<long> _monitorRetry;
    private readonly Flag<string> _name;
    private readonly Flag<bool> _passStdin;
    private readonly Flag<bool> _shell;
    private readonly Flag<long> _timeout;
    private readonly Flag<long> _try;
    private readonly Flag<bool> _verbose;

    public LockCommand()
        : base(ClientFlagSets.Server)
    {
        _childExitCode = Flags.Bool("child-exit-code", "Exit with 2 if the command fails or cannot start. "
            + "By default its exit code is ignored, and a command that cannot start causes exit code 1. "
            + "The shell's exit codes 126 and 127 mean that too.");
        _limit = Flags.Int("n", "Maximum number of concurrent holders. A value above 1 uses a semaphore.", 1);
        _monitorRetry = Flags.Int("monitor-retry", "Number of retries, one second apart, on server errors while the lock is held. "
            + "0 gives up the lock immediately. Regardless of this value, the lock is lost after 15s without a session renewal.", 3);
        _name = Flags.String("name", "Name of the session that holds the lock. The default is derived from the command and prefix.");
        _passStdin = Flags.Bool("pass-stdin", "Pass standard input to the command.");
        _shell = Flags.Bool("shell", "Run the command in a shell: $SHELL, or /bin/sh if unset.", true);
        _timeout = Flags.Duration("timeout", "How long to wait for the lock, such as 1s or 3h. Waits indefinitely by default.");
        _try = Flags.Duration("try", "A deprecated name for -timeout.");
        _verbose = Flags.Bool("verbose", "Also reports each step of taking and releasing the lock.");
    }

    public override string Name => "lock";

    public override string Synopsis => "Runs a command under a distributed lock or semaphore";

    protected override int? ChildPosition => 1;

    protected override string Usage => """
        Usage: consul-fast lock [options] prefix child...

          Waits for the lock or semaphore under a KV prefix, and runs a command with
          it. If the lock is lost, or its session cannot be renewed for 15 seconds, the
          command's process group receives SIGTERM, followed by SIGKILL if it has not
          exited within 5 seconds. The exit code is then 1.

          If -n is greater than 1, up to that many commands can run concurrently. All
          users of the prefix must use the same limit. The token needs key:write there.

          The command receives CONSUL_LOCK_FENCING_TOKEN, a number that is greater than
          that of every holder whose command started before this lock was acquired.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        ProcessSignals.ExpectEnd();
        long timeout = _timeout.IsSet ? _timeout.Value : _try.Value;
        if (_limit.Value <= 0) return context.Fail("Lock holder limit must be positive");
        if (arguments.Length < 2) return context.Fail("Key prefix and child command must be specified");
        if (timeout < 0) return context.Fail("Timeout must be positive");
        if (_monitorRetry.Value is < 0 or > int.MaxValue) return context.Fail("Number for 'monitor-retry' must be >= 0");
        string prefix = arguments[0].StartsWith('/') ? arguments[0][1..] : arguments[0];
        if (prefix.Length == 0 && _limit.Value > 1) return context.Fail("Lock setup failed: missing prefix");

        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        Reply self = await client.GetAsync("/v1/agent/self");
        if (!self.TryRead(static agent => agent.Field("Config").Text("NodeName"), out _, out string error))
            return context.Fail($"Error querying Consul agent: {error}");

        var progress = new Progress(context.Out, _verbose.Value);
        var options = new DistributedLockOptions(
            _name.Value.Length > 0 ? _name.Value : $"Consul lock for '{string.Join(' ', arguments.Skip(1))}' at '{prefix}'",
            timeout > 0 ? GoDuration.ToTimeSpan(timeout) : null,
            (int)_monitorRetry.Value);
        await using DistributedLock distributedLock = CreateLock(client, prefix, options, progress);
        await using var interrupts = new Interrupts(context.Cancellation);
        client.Interrupted = interrupts.Token;
        var child = new LockedCommand(arguments[1..], _shell.Value, _passStdin.Value, context, progress);
        return await RunAsync(distributedLock, child, interrupts, progress, context);
    }

    private DistributedLock CreateLock(ConsulClient client, string prefix, DistributedLockOptions options, Progress progress)
    {
        if (_limit.Value == 1)
        {
            string key = GoPath.Join(prefix, KeyName);
            progress.Report($"Setting up lock at path: {key}");
            return new KeyLock(client, key, options);
        }

        progress.Report($"Setting up semaphore (limit {_limit.Value}) at prefix: {prefix}");
        return new Semaphore(client, prefix, (ulong)_limit.Value, options);
    }

    private async Task<int> RunAsync(
        DistributedLock distributedLock, LockedCommand child, Interrupts interrupts, Progress progress, CommandContext context)
    {
        progress.Report("Attempting lock acquisition");
        try
        {
            if (!await distributedLock.AcquireAsync(interrupts.Token))
                return context.Fail("Shutdown triggered or timeout during lock acquisition");
        }
        catch (CallFailedException ex)
        {
            return context.Fail($"Lock acquisition failed: {ex.Message}");
        }

        CommandOutcome outcome = CommandOutcome.Interrupted;
        if (interrupts.Token.IsCancellationRequested) context.Error.WriteLine("Shutdown triggered during lock acquisition");
        else outcome = await child.RunAsync(distributedLock, interrupts);
        // There is no agent to release the lock through.
        if (outcome == CommandOutcome.LockLost && distributedLock.IsCutOff) return ExitCode.Error;
        if (await ReleaseAsync(distributedLock, progress) is { } error) return context.Fail(error);
        return outcome switch
        {
            CommandOutcome.Failed or CommandOutcome.NotStarted when _childExitCode.Value => ExitCode.NoMatch,
            CommandOutcome.LockLost or CommandOutcome.NotStarted => ExitCode.Error,
            _ => ExitCode.Success,
        };
    }

    /// <summary>Releases the lock and cleans up its key. Returns an error message, or null on success.</summary>
    private static async Task<string?> ReleaseAsync(DistributedLock distributedLock, Progress progress)
    {
        string doing = "release";
        try
        {
            await distributedLock.ReleaseAsync().WaitAsync(HeldSession.Ttl);
            doing = "cleanup";
            bool removed = await distributedLock.CleanUpAsync().WaitAsync(HeldSession.Ttl);
            progress.Report(removed ? "Cleanup succeeded" : "Cleanup aborted, lock in use");
            return null;
        }
        catch (CallFailedException ex)
        {
            return $"Lock {doing} failed: {ex.Message}";
        }
        catch (TimeoutException)
        {
            return $"Lock {doing} failed: the agent did not respond within {HeldSession.Ttl.TotalSeconds}s";
        }
    }
}
