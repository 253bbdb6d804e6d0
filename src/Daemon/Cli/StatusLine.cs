using System.Diagnostics;
using System.Globalization;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Daemon.Cli;

/// <summary>
/// Shows the progress of a long operation on one terminal line, which is erased on completion. Shows nothing if standard error is
/// redirected.
/// </summary>
internal static class StatusLine
{
    /// <summary>The update interval. It is also the initial delay, so fast operations show nothing.</summary>
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(400);

    /// <param name="work">Must not write to the terminal itself.</param>
    /// <param name="status">Called while the work runs, from another thread.</param>
    public static async Task<T> ShowAsync<T>(this CommandContext context, Task<T> work, Func<string> status)
    {
        if (context.IsErrorTerminal) await ShowAsync(context.RawError, work, status);
        return await work;
    }

    public static string Megabytes(long bytes) => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1e6:0.0} MB");

    private static async Task ShowAsync(TextWriter terminal, Task work, Func<string> status)
    {
        long start = Stopwatch.GetTimestamp();
        int width = 0;
        while (!await work.EndsWithinAsync(s_interval, TimeProvider.System))
        {
            string line = $"{status()} ({(int)Stopwatch.GetElapsedTime(start).TotalSeconds}s)".PadRight(width);
            width = line.Length;
            await terminal.WriteAsync("\r" + line);
        }

        if (width > 0) await terminal.WriteAsync($"\r{new string(' ', width)}\r");
    }
}
