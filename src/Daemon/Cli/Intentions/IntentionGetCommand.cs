using System.Globalization;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Intentions;

/// <summary><c>consul intention get</c>: shows an intention, looked up by source and destination or by legacy ID.</summary>
internal sealed class IntentionGetCommand() : IntentionCommand("get")
{
    private const int NotFound = 404;

    public override string Synopsis => "Prints one intention";

    protected override string Usage => """
        Usage: consul-fast intention get [options] SRC DST
        Usage: consul-fast intention get [options] ID

          Prints the intention with exactly these two names, or with this ID: its action
          or HTTP permissions, description, metadata and creation time. To take
          wildcards into account, use "intention check".

              $ consul-fast intention get shop orders
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments.Length is not (1 or 2)) return context.Fail("command requires exactly 1 or 2 arguments");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        Reply reply = arguments.Length == 2
            ? await client.GetAsync(ExactPath, Between(arguments[0], arguments[1]))
            : await client.GetAsync($"{Path}/{QueryText.EscapePath(arguments[0])}");
        if (reply.Status == NotFound)
        {
            return context.Fail(arguments.Length == 2
                ? $"Intention not found with source {GoText.Quote(arguments[0])} and destination {GoText.Quote(arguments[1])}"
                : $"Intention not found with ID {GoText.Quote(arguments[0])}");
        }

        if (reply.Status > 0 && reply.Error is not null)
            return context.Fail($"Error reading the intention: Unexpected response {reply.Status}: {Encoding.UTF8.GetString(reply.Body)}");
        if (!reply.TryRead(Show, out string? text, out string error)) return context.Fail($"Error reading the intention: {error}");
        context.Out.WriteLine(text);
        return ExitCode.Success;
    }

    private static string Show(JsonElement intention)
    {
        var rows = new List<string[]>
        {
            new[] { "Source:", Side(intention, "Source") },
            new[] { "Destination:", Side(intention, "Destination") },
        };
        foreach (string field in (string[])["Action", "ID", "Description"])
        {
            if (intention.Text(field) is { Length: > 0 } value) rows.Add([field + ":", value]);
        }

        rows.AddRange(intention.Members("Meta").Select(static pair => (string[])[$"Meta[{pair.Name}]:", pair.Value.Text()]));
        rows.Add(["Created At:", GetTime(intention.Text("CreatedAt"))]);
        string table = TextTable.Columns(rows);
        return intention.Items("Permissions").Any()
            ? $"{table}\nPermissions:\n{CliJson.Text(intention.Field("Permissions").WriteTo, size: 2)}" : table;
    }

    /// <summary>Formats a timestamp in the local time zone, with the zone's abbreviation.</summary>
    private static string GetTime(string text)
    {
        DateTime utc = GoTime.TryParse(text, out GoTime time) ? time.ToUtc() : default;
        TimeZoneInfo zone = ProcessTimeZone.Host;
        TimeSpan offset = utc == default ? TimeSpan.Zero : zone.GetUtcOffset(utc);
        string name = offset == TimeSpan.Zero ? "UTC" : zone.IsDaylightSavingTime(utc) ? zone.DaylightName : zone.StandardName;
        return string.Create(CultureInfo.InvariantCulture, $"{utc + offset:dddd, dd-MMM-yy HH:mm:ss} {name}");
    }
}
