using System.Globalization;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Operator;

/// <summary><c>consul operator top</c>: shows the clients, tokens and paths that account for the most requests to an agent.</summary>
internal sealed class OperatorTopCommand : OperatorCommand
{
    private readonly Flag<long> _seconds;
    private readonly Flag<long> _limit;
    private readonly Flag<string> _format;

    public OperatorTopCommand()
    {
        _seconds = Flags.Int("seconds", "Number of seconds to count requests for.", 5);
        _limit = Flags.Int("limit", "Maximum number of rows per table, up to 100.", 10);
        _format = Flags.String("format", "Output format {pretty|json}.", "pretty");
    }

    public override string Name => "operator top";

    public override string Synopsis => "Shows the top sources of requests to an agent";

    protected override string Usage => """
        Usage: consul-fast operator top [options]

          Counts an agent's requests for a few seconds, and shows the clients, tokens
          and paths with the most requests. On a server, RPCs from other agents are
          included. Tokens are identified by accessor ID; the descriptions of tokens
          other than your own need acl:read. Each agent reports only its own clients:
          for requests that another server forwarded, a note names that server.
          Secrets, and names that your token may not read, are shown as <hidden>.

          Blocking queries are counted when they complete, and are not part of the mean
          time. Further tables list the blocking queries and streams that are waiting,
          and the clients whose expensive requests are queued by overload protection.

              $ consul-fast operator top
              $ consul-fast operator top -seconds=30 -limit=3 -http-addr=10.0.0.1:8500
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (TooMany(arguments, 0) is { } tooMany) return context.Fail(tooMany);
        if (_format.Value is not ("pretty" or "json")) return context.Fail($"Unknown format: {_format.Value}");
        if (_limit.Value is < 1 or > 100) return context.Fail("Invalid limit: it must be from 1 to 100");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        var query = new QueryText().Add("seconds", _seconds.Value.ToString(CultureInfo.InvariantCulture));
        Reply reply = await client.GetAsync("/v1/agent/top", query, context.Cancellation);
        bool json = _format.Value == "json";
        int limit = (int)_limit.Value;
        string Format(JsonElement root) => json ? CliJson.Text(root.WriteTo) : Describe(root, limit, context.IsOutputTerminal);
        if (!reply.TryRead(Format, out string? text, out string error))
            return context.Fail($"Error counting requests: {error}");
        context.Out.WriteLine(text);
        return ExitCode.Success;
    }

    private static string Describe(JsonElement root, int limit, bool isTerminal)
    {
        double seconds = root.Field("Seconds").Real();
        var text = new StringBuilder($"{root.Number("Requests")} requests in {seconds.ToString(CultureInfo.InvariantCulture)} seconds");
        foreach ((string name, string title) in ((string, string)[])[("Clients", "Client"), ("Tokens", "Token"), ("Paths", "Request")])
        {
            JsonElement[] shown = [.. root.Items(name).Take(limit)];
            List<string[]> rows = [.. shown.Select(row => DescribeRow(row, seconds, isTerminal))];
            double others = root.Number("Requests") - shown.Sum(static row => (double)row.Number("Requests"));
            if (name == "Paths" && others > 0) rows.Add(["(others)", FormatRate(others, seconds), "-", ""]);
            AppendWithNotes(text, [title, "Per Second", "Mean Time"], [.. rows]);
        }

        AppendWithNotes(text, ["Waiting Client", "Request", "Waiting"], [.. root.Items("Watchers").Take(limit).Select(DescribeWatchers)]);
        string[][] backlogs = [.. root.Items("Backlogs").Take(limit).Select(backlog => DescribeBacklog(backlog, isTerminal))];
        string[] header = ["Queued Client", "Token", "Queued", "Delay", "Rejected", "State"];
        if (backlogs.Length > 0) text.Append("\n\n").Append(TextTable.Columns([header, .. backlogs]));
        return text.ToString();
    }

    /// <summary>Appends a table unless it is empty. Each row ends with a note, whose column is omitted if all are empty.</summary>
    private static void AppendWithNotes(StringBuilder text, string[] header, string[][] rows)
    {
        if (rows.Length == 0) return;
        if (rows.Any(static row => row[^1].Length > 0)) header = [.. header, "Note"];
        text.Append("\n\n").Append(TextTable.Columns([header, .. rows.Select(static row => row[^1].Length > 0 ? row : row[..^1])]));
    }

    private static string[] DescribeRow(JsonElement row, double seconds, bool isTerminal)
    {
        double requests = row.Number("Requests"), blocking = row.Number("Blocking"), timed = requests - blocking;
        string[] notes = [blocking > 0 ? $"{row.Number("Blocking")} of {row.Number("Requests")} blocking" : "", DescribeServer(row)];
        return
        [
            TokenLabel.Format(row, "Name", isTerminal),
            FormatRate(requests, seconds),
            timed > 0 ? (row.Field("Milliseconds").Real() / timed).ToString("0.00' ms'", CultureInfo.InvariantCulture) : "-",
            string.Join(", ", notes.Where(static note => note.Length > 0)),
        ];
    }

    private static string FormatRate(double requests, double seconds) => (requests / seconds).ToString("0.0", CultureInfo.InvariantCulture);

    private static string[] DescribeWatchers(JsonElement row) =>
        [row.Text("Client"), row.Text("Request"), row.Number("Waiting").ToString(CultureInfo.InvariantCulture), DescribeServer(row)];

    private static string DescribeServer(JsonElement row) =>
        row.Text("Server") is { Length: > 0 } server ? $"forwarded by server {server}; run top there for its clients" : "";

    private static string[] DescribeBacklog(JsonElement backlog, bool isTerminal) =>
    [
        backlog.Text("Client"),
        TokenLabel.Format(backlog, "Token", isTerminal),
        backlog.Number("Queued").ToString(CultureInfo.InvariantCulture),
        backlog.Field("Milliseconds").Real().ToString("0' ms'", CultureInfo.InvariantCulture),
        backlog.Number("Rejected").ToString(CultureInfo.InvariantCulture),
        backlog.Field("Throttled").ValueKind == JsonValueKind.True ? "throttled" : "queued",
    ];
}
