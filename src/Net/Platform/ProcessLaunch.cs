namespace Consul.Fast.Net.Platform;

/// <summary>Where a child process writes its stdout and stderr.</summary>
public enum ProcessOutputMode
{
    /// <summary>To those of this process.</summary>
    Inherited,

    /// <summary>Both to <see cref="SpawnedProcess.Output"/>.</summary>
    Merged,

    /// <summary>To <see cref="SpawnedProcess.Output"/> and <see cref="SpawnedProcess.Errors"/>.</summary>
    Separate,
}

/// <summary>Options for starting a process. By default it inherits stdout and stderr, and its stdin is empty.</summary>
/// <param name="Args">The program, resolved through <c>PATH</c>, and its arguments.</param>
public sealed record ProcessLaunch(IReadOnlyList<string> Args)
{
    /// <summary>The data for stdin, which the process need not read; null for none.</summary>
    public ReadOnlyMemory<byte>? Input { get; init; }

    /// <summary>Whether the process reads the stdin of this process. <see cref="Input"/> must then be null.</summary>
    public bool InheritsInput { get; init; }

    /// <summary>
    /// Whether stdin is an empty pipe that stays open until the <see cref="SpawnedProcess"/> is disposed or this process dies.
    /// <see cref="Input"/> must then be null.
    /// </summary>
    public bool HoldsInputOpen { get; init; }

    public ProcessOutputMode Output { get; init; }

    /// <summary>Additional environment variables, which override the inherited ones.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; init; } = new Dictionary<string, string>();

    /// <summary>The names of the environment variables that the process does not inherit.</summary>
    public IReadOnlyList<string> OmittedVariables { get; init; } = [];

    internal string NotFoundError => Args[0].Contains('/', StringComparison.Ordinal)
        ? FormatError("no such file or directory") : $"exec: \"{Args[0]}\": executable file not found in $PATH";

    /// <summary>Returns an error message if the arguments cannot be passed to the OS, otherwise null.</summary>
    internal string? Validate()
    {
        if (Args[0].Length == 0) return "exec: no command";
        // A NUL byte would truncate the argument and run a different command.
        return Args.Any(static arg => arg.Contains('\0', StringComparison.Ordinal)) ? FormatError("invalid argument") : null;
    }

    internal string FormatError(string reason) => $"fork/exec {Args[0]}: {reason}";
}
