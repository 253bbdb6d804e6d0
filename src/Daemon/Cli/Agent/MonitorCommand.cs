using System.Text;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli;

/// <summary><c>consul monitor</c>: streams an agent's logs.</summary>
internal sealed class MonitorCommand : ClientCommand
{
    private readonly Flag<string> _level;
    private readonly Flag<bool> _json;

    public MonitorCommand()
        : base(ClientFlagSets.Client)
    {
        _level = Flags.String("log-level", "Minimum log level to show: TRACE, DEBUG, INFO, WARN or ERR.", "INFO");
        _json = Flags.Bool("log-json", "Show each line as a JSON object.");
    }

    public override string Name => "monitor";

    public override string Synopsis => "Follows a running agent's log";

    protected override StrayArguments StrayArguments => StrayArguments.Warn;

    protected override string Usage => """
        Usage: consul-fast monitor [options]

          Streams an agent's logs until interrupted. The log level is independent of the
          agent's configured level: an agent that logs at INFO can be monitored at
          DEBUG.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        await using var interrupts = new Interrupts(context.Cancellation);
        Decoder utf8 = Encoding.UTF8.GetDecoder();
        bool isRead = true;
        bool isLineOpen = false;
        try
        {
            Reply reply = await client.MonitorAsync(_level.Value, _json.Value, Show, interrupts.Token);
            if (reply.Error is not null) return context.Fail($"Error starting {(_json.Value ? "JSON " : "")}monitor: {reply.Error}");
        }
        catch (OperationCanceledException) when (interrupts.Token.IsCancellationRequested)
        {
            return ExitCode.Success;
        }

        if (!isRead) return ExitCode.Error;
        if (isLineOpen) context.Out.WriteLine();
        context.Out.WriteLine();
        context.Out.WriteLine("Remote side ended the monitor! This usually means that the\nremote side has exited or crashed.");
        return ExitCode.Error;

        bool Show(ReadOnlyMemory<byte> lines)
        {
            // Consul and earlier versions do not escape their log lines.
            char[] text = new char[Encoding.UTF8.GetMaxCharCount(lines.Length)];
            context.Out.Write(text, 0, utf8.GetChars(lines.Span, text, flush: false));
            isLineOpen = lines.Span[^1] != '\n';
            return isRead = context.IsOutputRead();
        }
    }
}
