namespace Consul.Fast.Net.Platform;

/// <summary>The exit status of a process.</summary>
public readonly record struct ProcessEnd
{
    private static readonly string[] s_signals =
    [
        "", "hangup", "interrupt", "quit", "illegal instruction", "trace/breakpoint trap", "aborted", "bus error",
        "floating point exception", "killed", "user defined signal 1", "segmentation fault", "user defined signal 2", "broken pipe",
        "alarm clock", "terminated",
    ];

    private readonly string? _text;

    private ProcessEnd(int code, string? text) => (Code, _text) = (code, text);

    /// <summary>The exit code, or -1 if a signal terminated the process or its exit status was lost.</summary>
    public int Code { get; }

    internal static ProcessEnd Unknown => new(-1, "exit status unknown");

    internal static ProcessEnd Killed => FromSignal(9, dumpedCore: false);

    /// <summary><c>exit status 3</c> or <c>signal: killed</c>.</summary>
    public override string ToString() => _text ?? $"exit status {Code}";

    internal static ProcessEnd FromCode(int code) => new(code, null);

    /// <param name="signal">The Linux signal number.</param>
    internal static ProcessEnd FromSignal(int signal, bool dumpedCore)
    {
        string name = signal < s_signals.Length ? s_signals[signal] : $"signal {signal}";
        return new ProcessEnd(-1, $"signal: {name}{(dumpedCore ? " (core dumped)" : "")}");
    }
}
