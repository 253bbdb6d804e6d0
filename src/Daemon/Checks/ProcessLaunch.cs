namespace Consul.Fast.Daemon.Checks;

/// <summary>Options for starting a process. By default it inherits stdout and stderr, and its stdin is <c>/dev/null</c>.</summary>
/// <param name="Args">The program, resolved through <c>PATH</c>, and its arguments.</param>
internal sealed record ProcessLaunch(IReadOnlyList<string> Args)
{
    /// <summary>The file descriptor for stdin; null for <c>/dev/null</c>.</summary>
    public int? Input { get; init; }

    public int Output { get; init; } = 1;

    public int Error { get; init; } = 2;

    /// <summary>Additional environment variables, which override the inherited ones.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// Whether to start a new process group, so that signals reach all of the child's descendants and signals for this process do not reach
    /// the child.
    /// </summary>
    public bool OwnGroup { get; init; }
}
