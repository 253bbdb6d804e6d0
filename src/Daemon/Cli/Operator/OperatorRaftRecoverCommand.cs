using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Operator;

/// <summary><c>consul operator raft recover</c>: recovers a cluster that has permanently lost quorum.</summary>
internal sealed class OperatorRaftRecoverCommand : OperatorCommand
{
    private readonly Flag<string> _giveUp;

    public OperatorRaftRecoverCommand() => _giveUp = Flags.String(
        "give-up", "Comma-separated names or IDs of the lost servers. Skips the confirmation prompt.");

    public override string Name => "operator raft recover";

    public override string Synopsis => "Recovers a cluster that has permanently lost quorum";

    protected override string Usage => """
        Usage: consul-fast operator raft recover [options]

          Recovers a cluster that has permanently lost too many servers to elect a
          leader. No server is restarted. Run it against any surviving server. The
          command shows what it will do and what data may be lost, and asks you to
          confirm by typing the names of the lost servers.

          Lost servers cannot rejoin with their old data. Empty their data directories
          so that they join as new servers.

              $ consul-fast operator raft recover
              $ consul-fast operator raft recover -give-up=server-2,server-3
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (TooMany(arguments, 0) is { } tooMany) return context.Fail(tooMany);
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        Reply reply = await client.GetAsync("/v1/operator/servers");
        if (!reply.TryRead(Read, out Server[]? servers, out string error)) return context.Fail($"Error querying the servers: {error}");
        Server[] lost = [.. servers.Where(static server => !server.IsResponsive)];
        if (servers.FirstOrDefault(static server => server.Leader.Length > 0) is { } following)
        {
            return context.Fail($"Nothing to recover: {following.Name} reports a leader at {following.Leader}. "
                + "If that leader has just failed, try again in ten seconds");
        }

        if (servers.Length == 0) return context.Fail("This server has no Raft data. Run the command against a surviving server");
        if (lost.Length == 0) return context.Fail("All servers are reachable and will elect a leader without recovery");
        context.Out.WriteLine(Describe(servers, lost));
        if (DescribePartitionRisk(lost) is { } warning) context.Out.WriteLine(warning);
        string specified = _giveUp.Value;
        if (specified.Length == 0)
        {
            context.Out.WriteLine("To continue, type the names of the lost servers, separated by spaces:");
            specified = await ReadLineAsync(context);
        }

        if (Match(specified, lost) is not { } ids) return context.Fail($"Nothing was changed. The lost servers are: {Names(lost, " ")}");
        var query = new QueryText();
        foreach (string id in ids) query.Add("give-up", id);
        Reply done = await context.ShowAsync(client.PutAsync("/v1/operator/raft/recover", query), static () => "Waiting for a leader");
        if (!done.TryRead(static root => root.Text(), out string? leader, out string rejection))
            return context.Fail($"Error recovering the cluster: {rejection}");
        context.Out.WriteLine($"{leader} is the leader, and the cluster accepts writes again. Add servers to restore its original size.");
        return ExitCode.Success;
    }

    private static Server[] Read(JsonElement root) =>
    [
        .. root.Items().Where(static item => item.Flag("InRaft")).Select(static item =>
        {
            JsonElement report = item.Field("Report");
            string id = item.Text("ID"), node = item.Text("Node");
            return new Server(
                id, node.Length > 0 ? node : id, item.Text("Address"), item.Flag("Answers"), item.Text("Error"), report.Text("Leader"),
                report.Number("LastTerm"), report.Number("LastIndex"), Rounded(report.Text("LastContact")), item.Flag("Unproven"));
        }),
    ];

    /// <summary>Rounds a duration to whole seconds.</summary>
    private static string Rounded(string duration) => !GoDuration.TryParse(duration, out long nanoseconds, out _) ? duration
        : GoDuration.Format(TimeSpan.FromSeconds(Math.Round(GoDuration.ToTimeSpan(nanoseconds).TotalSeconds)));

    private static string Describe(Server[] servers, Server[] lost)
    {
        List<string[]> rows = [["Node", "Address", "State", "Last Entry", "Last Contact"]];
        rows.AddRange(servers.Select(static string[] (server) => server switch
        {
            { IsResponsive: false } => [server.Name, server.Address, $"lost: {server.Error}"],
            { IsUnproven: true, LastIndex: 0 } => [server.Name, server.Address, "here, without its data"],
            _ => [server.Name, server.Address, "here", $"{server.LastIndex} of term {server.LastTerm}", server.LastContact],
        }));
        Server[] here = [.. servers.Except(lost)];
        if (here.Length == 0) return TextTable.Columns(rows);
        Server first = here.OrderByDescending(static each => each.LastTerm).ThenByDescending(static each => each.LastIndex)
            .ThenBy(static each => each.Id, StringComparer.Ordinal).First();
        string others = here.Length == 1 ? "" : $"\n  {Names([.. here.Where(each => each != first)], ", ")} will rejoin it within seconds.";
        return $"""
            {TextTable.Columns(rows)}

            What will happen:
              {first.Name} continues as the only server, with its entire log.{others}
              {Names(lost, ", ")}: permanently removed. Make sure that none of them is still running.
              Empty their data directories before they start again.

            What may be lost:
              Acknowledged writes that {first.Name} had not received.
              Its last contact with a leader was {first.LastContact} ago.

            """.Replace("never ago", "before its last start", StringComparison.Ordinal);
    }

    /// <summary>A refused connection proves that the host is reachable and the server is down. Any other error proves nothing.</summary>
    private static string? DescribePartitionRisk(Server[] lost)
    {
        Server[] unreachable = [.. lost.Where(static server => !IsConnectionRefused(server.Error))];
        return unreachable.Length == 0 ? null : $"""
            WARNING: this may be a network partition.
              Unreachable, but not known to be down: {Names(unreachable, ", ")}.
              If those servers are running, they may have a leader and be accepting writes.
              Recovering now would create a second cluster, and every write that they have
              accepted since the partition began would be lost. Check their hosts by other
              means, and stop or power them off before you continue.

            """;
    }

    /// <summary>Returns the IDs of the lost servers if the input names exactly those servers, otherwise null.</summary>
    private static string[]? Match(string specified, Server[] lost)
    {
        string[] words = specified.Split([' ', ',', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries);
        string?[] ids = [.. words.Select(word => lost.FirstOrDefault(server => server.Name == word || server.Id == word)?.Id).Distinct()];
        return ids.Length == lost.Length && !ids.Contains(null) ? [.. ids.Select(static id => id!)] : null;
    }

    private static string Names(Server[] servers, string separator) => string.Join(separator, servers.Select(static server => server.Name));

    private static async Task<string> ReadLineAsync(CommandContext context)
    {
        using var input = new StreamReader(context.In, Encoding.UTF8, leaveOpen: true);
        return await input.ReadLineAsync(context.Cancellation) ?? "";
    }

    private sealed record Server(
        string Id, string Name, string Address, bool IsResponsive, string Error, string Leader, ulong LastTerm, ulong LastIndex,
        string LastContact, bool IsUnproven);

    private static bool IsConnectionRefused(string error) => error.EndsWith("connection refused", StringComparison.Ordinal);
}
