using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Threading.Channels;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Execution;

/// <summary>Prints the agents' progress updates and detects when the execution is over.</summary>
internal sealed class ExecutionReport(CommandContext context, Progress progress)
{
    private static readonly char[] s_blanks = [' ', '\t', '\n', '\v', '\f', '\r'];

    private int _acknowledged;
    private int _ended;
    private bool _failed;

    /// <summary>Prints updates until none arrives for <paramref name="quiet"/>. Returns true if all nodes finished successfully.</summary>
    public async Task<bool> FollowAsync(SentExecution execution, TimeSpan quiet, CancellationToken stop)
    {
        long start = Stopwatch.GetTimestamp();
        var news = Channel.CreateUnbounded<ExecutionNews>();
        using var over = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task reading = execution.ReadAsync(quiet, news.Writer, over.Token);
        while (await HasNewsAsync(news.Reader, _acknowledged > _ended ? quiet * 2 : quiet, stop))
        {
            while (news.Reader.TryRead(out ExecutionNews each)) Show(each);
        }

        await over.CancelAsync();
        await reading;
        context.Out.WriteLine($"{_ended} / {_acknowledged} node(s) completed / acknowledged");
        progress.Tell(string.Create(
            CultureInfo.InvariantCulture, $"Completed in {Stopwatch.GetElapsedTime(start).TotalSeconds:F2} seconds"));
        return !_failed && _ended >= _acknowledged;
    }

    /// <summary>Waits for an update and returns false on timeout. Rethrows any exception that stopped the reader.</summary>
    private static async Task<bool> HasNewsAsync(ChannelReader<ExecutionNews> news, TimeSpan quiet, CancellationToken stop)
    {
        Task<bool> more = news.WaitToReadAsync(CancellationToken.None).AsTask();
        await ((Task)more).WaitAsync(quiet, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.ThrowIfCancellationRequested();
        return more.IsCompleted && await more;
    }

    private void Show(ExecutionNews news)
    {
        string node = TerminalText.Escape(news.Node);
        switch (news.Step)
        {
            case ExecutionStep.Acknowledged:
                _acknowledged++;
                progress.Tell($"==> {node}: acknowledged");
                break;
            case ExecutionStep.Running:
                progress.Tell($"==> {node}: heartbeat received");
                break;
            case ExecutionStep.Output:
                context.RawOut.Write(Marked(node, news.Output));
                break;
            default:
                _ended++;
                _failed |= news.ExitCode != 0;
                context.Out.WriteLine($"==> {node}: finished with exit code {news.ExitCode}");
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
