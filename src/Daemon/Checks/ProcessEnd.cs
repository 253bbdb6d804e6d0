namespace Consul.Fast.Daemon.Checks;

/// <summary>The exit status of a process, as reported by <c>waitpid</c>.</summary>
internal readonly record struct ProcessEnd(int Status)
{
    private const int SignalMask = 0x7f;
    private const int CoreDumped = 0x80;

    private static readonly string[] s_signals =
    [
        "", "hangup", "interrupt", "quit", "illegal instruction", "trace/breakpoint trap", "aborted", "bus error",
        "floating point exception", "killed", "user defined signal 1", "segmentation fault", "user defined signal 2", "broken pipe",
        "alarm clock", "terminated",
    ];

    /// <summary>Unknown: the exit status was lost.</summary>
    public static ProcessEnd Unknown => new(-1);

    /// <summary>The exit code, or -1 if a signal terminated the process.</summary>
    public int Code => (Status & SignalMask) == 0 ? (Status >> 8) & 0xff : -1;

    /// <summary><c>exit status 3</c> or <c>signal: killed</c>.</summary>
    public override string ToString()
    {
        if (Code >= 0) return $"exit status {Code}";
        if (Status == Unknown.Status) return "exit status unknown";
        int signal = Status & SignalMask;
        string name = signal < s_signals.Length ? s_signals[signal] : $"signal {signal}";
        return $"signal: {name}{((Status & CoreDumped) != 0 ? " (core dumped)" : "")}";
    }
}
