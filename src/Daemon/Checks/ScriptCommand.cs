namespace Consul.Fast.Daemon.Checks;

/// <summary>A command that the agent runs.</summary>
/// <param name="Args">The program, resolved through <c>PATH</c>, and its arguments.</param>
internal sealed record ScriptCommand(IReadOnlyList<string> Args)
{
    /// <summary>Additional environment variables, which override the agent's.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; init; } = new Dictionary<string, string>();

    /// <summary>The data for stdin; null for none.</summary>
    public ReadOnlyMemory<byte>? Input { get; init; }
}
