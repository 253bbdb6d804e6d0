using System.Text;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Cli;

/// <summary>The standard streams and environment available to a command. Tests supply their own context.</summary>
internal sealed class CommandContext
{
    /// <summary>
    /// Standard output as text, with control characters escaped. Flushed at every write to keep its order with <see cref="RawOut"/>.
    /// </summary>
    public required TextWriter Out
    {
        get => new TerminalWriter(field, IsOutputTerminal);
        init;
    }

    /// <summary>Standard output as bytes, for values that need not be text.</summary>
    public required Stream RawOut { get; init; }

    /// <summary>Standard error, with control characters escaped.</summary>
    public required TextWriter Error
    {
        get => new TerminalWriter(RawError, IsErrorTerminal);
        init => RawError = value;
    }

    /// <summary>Standard error without escaping, for cursor movement.</summary>
    public TextWriter RawError { get; private init; } = TextWriter.Null;

    public required Stream In { get; init; }

    /// <summary>Looks up an environment variable. Returns null if it is not set.</summary>
    public required Func<string, string?> Environment { get; init; }

    /// <summary>The names of all environment variables.</summary>
    public Func<IEnumerable<string>> VariableNames { get; init; } = static () => [];

    /// <summary>The name that the user ran the binary by.</summary>
    public string Program { get; init; } = ProgramName.Default;

    public CancellationToken Cancellation { get; init; }

    /// <summary>Returns false once standard output is closed. Further writes are discarded.</summary>
    public Func<bool> IsOutputRead { get; init; } = static () => true;

    /// <summary>Stops the whole process from reading the system's CAs. Does nothing if the command shares its process.</summary>
    public Action DisableSystemCas { get; init; } = static () => { };

    public bool IsOutputTerminal { get; init; }

    public bool IsErrorTerminal { get; init; }

    /// <summary>Creates a context from this process's standard streams and environment.</summary>
    public static CommandContext ForProcess()
    {
        Stream output = Console.OpenStandardOutput();
        return new CommandContext
        {
            Out = Text(output),
            RawOut = output,
            Error = Text(Console.OpenStandardError()),
            In = Console.OpenStandardInput(),
            Environment = System.Environment.GetEnvironmentVariable,
            VariableNames = static () => System.Environment.GetEnvironmentVariables().Keys.Cast<string>(),
            Program = ProgramName.GetCurrent(),
            IsOutputRead = CurrentPlatform.Processes.IsOutputRead,
            DisableSystemCas = SystemTrustStore.Disable,
            IsOutputTerminal = !Console.IsOutputRedirected,
            IsErrorTerminal = !Console.IsErrorRedirected,
        };
    }

    /// <summary>Returns the environment variables whose names start with the prefix.</summary>
    public Dictionary<string, string> GetVariables(string prefix)
    {
        var found = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string name in VariableNames())
        {
            if (name.StartsWith(prefix, StringComparison.Ordinal) && Environment(name) is { } value) found[name] = value;
        }

        return found;
    }

    /// <summary>
    /// Creates a writer that prints lone surrogates as U+FFFD. Names and errors may contain them, and the default encoding would throw and
    /// crash the process.
    /// </summary>
    private static StreamWriter Text(Stream output) =>
        new(output, new UTF8Encoding(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: false))
        {
            AutoFlush = true,
            NewLine = "\n",
        };

    /// <summary>Writes JSON to standard output. On a terminal, the controls that JSON allows in strings are escaped too.</summary>
    /// <param name="utf8">Must not end inside a character.</param>
    public void WriteJson(ReadOnlySpan<byte> utf8)
    {
        if (IsOutputTerminal) Out.Write(Encoding.UTF8.GetString(utf8));
        else RawOut.Write(utf8);
    }

    /// <summary>Writes a line to standard error and returns the error exit code.</summary>
    public int Fail(string message)
    {
        Error.WriteLine(message);
        return ExitCode.Error;
    }
}
