namespace Consul.Fast.Daemon.Checks;

/// <summary>A command that the agent runs.</summary>
/// <param name="Args">The program, resolved through <c>PATH</c>, and its arguments.</param>
internal sealed record ScriptCommand(IReadOnlyList<string> Args)
{
    /// <summary>Additional environment variables, which override the agent's.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; init; } = new Dictionary<string, string>();

    /// <summary>The data for stdin; null for none.</summary>
    public ReadOnlyMemory<byte>? Input { get; init; }

    /// <summary>Returns the arguments that run a script in a shell.</summary>
    /// <param name="shell">The user's shell; null or empty for <c>/bin/sh</c>.</param>
    public static IReadOnlyList<string> InShell(string script, string? shell) =>
        [string.IsNullOrEmpty(shell) ? "/bin/sh" : shell, "-c", script];
}
