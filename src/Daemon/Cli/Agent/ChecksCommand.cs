using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli;

/// <summary>Base class for the commands that show the runs of an agent's checks.</summary>
internal abstract class ChecksCommand : ClientCommand
{
    private readonly Flag<string> _format;

    protected ChecksCommand()
        : base(ClientFlagSets.Client) => _format = Flags.String("format", "Output format {pretty|json}.", "pretty");

    protected sealed override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (_format.Value is not ("pretty" or "json")) return context.Fail($"Unknown format: {_format.Value}");
        if (Validate(arguments) is { } invalid) return context.Fail(invalid);
        using ConsulClient? client = Connect(context);
        return client is null ? ExitCode.Error : await ExecuteAsync(client, arguments, context);
    }

    /// <returns>The error in the arguments, or null.</returns>
    protected abstract string? Validate(string[] arguments);

    protected abstract Task<int> ExecuteAsync(ConsulClient client, string[] arguments, CommandContext context);

    /// <summary>Prints the response as JSON or as text. Returns false if it has printed an error instead.</summary>
    protected bool Print(Reply reply, Func<JsonElement, string> describe, CommandContext context)
    {
        bool isJson = _format.Value == "json";
        if (reply.TryRead(root => isJson ? CliJson.Text(root.WriteTo) : describe(root), out string? text, out string error))
        {
            context.Out.WriteLine(text);
            return true;
        }

        bool isUnsupported = reply is { Status: 404, Body.Length: 0 };
        context.Fail(isUnsupported ? $"Error! The agent does not support {Name}; upgrade it" : $"Error! {error}");
        return false;
    }

    protected static string FormatTable(IEnumerable<JsonElement> checks) =>
        TextTable.Columns([["Check", "Type", "Status", "LastRun", "Duration", "Result"], .. checks.Select(CreateRow)]);

    private static string[] CreateRow(JsonElement check)
    {
        JsonElement run = check.Field("LastRun");
        string[] cells =
            [check.Text("CheckID"), check.Text("Type"), check.Text("Status"), run.Text("Time"), run.Text("Duration"), run.Text("Status")];
        return Array.ConvertAll(cells, static cell => cell.Length > 0 ? cell : "-");
    }
}
