using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Threading.Channels;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Execution;

/// <summary>Prints the agents' progress updates and detects when the execution is over.</summary>
internal sealed class ExecutionReport(CommandContext context, Progress progress, TimeProvider time)
{
    private static readonly char[] s_blanks = [' ', '\t', '\n', '\v', '\f', '\r'];

    private int _acknowledged;
    private int _ended;
    private bool _failed;

    /// <summary>Prints updates until none arrives for <paramref name="quiet"/>. Returns true if all nodes finished successfully.</summary>
    public async Task<bool> FollowAsync(SentExecution execution, TimeSpan quiet, CancellationToken stop)
    {
        long start = Stopwatch.GetTimestamp();
        var update = Channel.CreateUnbounded<ExecutionUpdate>();
        using var over = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task reading = execution.ReadAsync(quiet, update.Writer, over.Token);
        while (await HasUpdatesAsync(update.Reader, _acknowledged > _ended ? quiet * 2 : quiet, stop))
        {
            while (update.Reader.TryRead(out ExecutionUpdate each)) Show(each);
        }

        await over.CancelAsync();
        await reading;
        context.Out.WriteLine($"{_ended} / {_acknowledged} node(s) completed / acknowledged");
        progress.Report(string.Create(
            CultureInfo.InvariantCulture, $"Completed in {Stopwatch.GetElapsedTime(start).TotalSeconds:F2} seconds"));
        return !_failed && _ended >= _acknowledged;
    }

    /// <summary>Waits for an update and returns false on timeout. Rethrows any exception that stopped the reader.</summary>
    private async Task<bool> HasUpdatesAsync(ChannelReader<ExecutionUpdate> update, TimeSpan quiet, CancellationToken stop)
    {
        Task<bool> more = update.WaitToReadAsync(CancellationToken.None).AsTask();
        await ((Task)more).WaitAsync(quiet, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.ThrowIfCancellationRequested();
        return more.IsCompleted && await more;
    }

    private void Show(ExecutionUpdate update)
    {
        string node = TerminalText.Escape(update.Node);
        switch (update.Step)
        {
            case ExecutionStep.Acknowledged:
                _acknowledged++;
                progress.Report($"==> {node}: acknowledged");
                break;
            case ExecutionStep.Running:
                progress.Report($"==> {node}: heartbeat received");
                break;
            case ExecutionStep.Output:
                context.RawOut.Write(Marked(node, update.Output));
                break;
            default:
                _ended++;
                _failed |= update.ExitCode != 0;
                context.Out.WriteLine($"==> {node}: finished with exit code {update.ExitCode}");
                break;
        }
    }

    /// <summary>Prefixes each line with the node name. The output may be binary, so its bytes are preserved.</summary>
    private static byte[] Marked(string node, byte[] output)
    {
        string mark = $"    {Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(node))}: ";
        string text = string.Concat(Encoding.Latin1.GetString(output).Split('\n').Select(line => $"{mark}{line}\n"));
        return Encoding.Latin1.GetBytes(text.TrimEnd(s_blanks) + "\n");
    }
}
