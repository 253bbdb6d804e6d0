namespace Consul.Fast.Daemon.Cli.Execution;

internal enum ExecutionStep
{
    Acknowledged,
    /// <summary>A heartbeat: the command is still running but has no new output.</summary>
    Running,
    Output,
    Ended,
}

/// <summary>A progress update from one agent running a remote execution.</summary>
/// <param name="Output">The output produced in this step only.</param>
/// <param name="ExitCode">The command's exit code. Valid only once the command has finished.</param>
internal readonly record struct ExecutionUpdate(string Node, ExecutionStep Step, byte[] Output, int ExitCode)
{
    public ExecutionUpdate(string node, ExecutionStep step)
        : this(node, step, [], 0)
    {
    }
}
