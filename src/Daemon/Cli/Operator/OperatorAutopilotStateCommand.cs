using System.Globalization;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Operator;

/// <summary><c>consul operator autopilot state</c>: prints the leader's view of the servers.</summary>
internal sealed class OperatorAutopilotStateCommand : OperatorCommand
{
    private readonly Flag<string> _format;

    public OperatorAutopilotStateCommand() => _format = Flags.String("format", "Prints text (pretty) or JSON (json).", "pretty");

    public override string Name => "operator autopilot state";

    public override string Synopsis => "Prints autopilot's view of each server";

    protected override StrayArguments StrayArguments => StrayArguments.Warn;

    protected override string Usage => """
        Usage: consul-fast operator autopilot state [options]

          Prints each server's health and role. Version is the Consul API level of a
          server. Product is what the server runs; showing it needs node:read.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        Reply reply = await client.GetAsync("/v1/operator/autopilot/state", new QueryText().AddIf(Shared.Stale, "stale"));
        bool json = _format.Value == "json";
        ClusterMember[] members = json || reply.Error is not null ? [] : await ReadMembersAsync(client);
        if (!reply.TryRead(root => json ? CliJson.Text(root.WriteTo) : Describe(root, members), out string? text, out string error))
            return context.Fail($"Error querying Autopilot state: {error}");
        if (!json && _format.Value != "pretty") return context.Fail($"Unknown format: {_format.Value}");
        context.Out.WriteLine(text);
        return ExitCode.Success;
    }

    /// <summary>
    /// Returns the members whose tags name each server's product. The state is shown without products if they are unavailable.
    /// </summary>
    private async Task<ClusterMember[]> ReadMembersAsync(ConsulClient client)
    {
        Reply reply = await client.GetAsync("/v1/agent/members");
        ClusterMember[] local = reply.TryRead(ClusterMember.ReadAll, out ClusterMember[]? members, out _) ? members : [];
        if (Shared.Datacenter.Length == 0) return local;
        reply = await client.GetAsync("/v1/agent/members", new QueryText().Add("wan", "1"));
        return reply.TryRead(ClusterMember.ReadAll, out members, out _) ? [.. local, .. members] : local;
    }

    private static string Describe(JsonElement root, ClusterMember[] members)
    {
        var text = new StringBuilder();
        Line(text, "Healthy:                      ", Flag(root, "Healthy"));
        Line(text, "Failure Tolerance:            ", Number(root, "FailureTolerance"));
        Line(text, "Optimistic Failure Tolerance: ", Number(root, "OptimisticFailureTolerance"));
        Line(text, "Leader:                       ", root.Text("Leader"));
        Line(text, "Voters:", "");
        foreach (JsonElement voter in root.Items("Voters")) Line(text, "   ", voter.Text());
        Line(text, "Servers:", "");
        foreach (JsonProperty server in root.Members("Servers")) Describe(text, server.Value, members);
        return text.ToString();
    }

    private static void Describe(StringBuilder text, JsonElement server, ClusterMember[] members)
    {
        Line(text, "   ", server.Text("ID"));
        Line(text, "      Name:            ", server.Text("Name"));
        Line(text, "      Address:         ", server.Text("Address"));
        Line(text, "      Version:         ", server.Text("Version"));
        Line(text, "      Status:          ", server.Text("Status"));
        Line(text, "      Node Type:       ", server.Text("NodeType"));
        Line(text, "      Node Status:     ", server.Text("NodeStatus"));
        Line(text, "      Healthy:         ", Flag(server, "Healthy"));
        Line(text, "      Last Contact:    ", server.Text("LastContact"));
        Line(text, "      Last Term:       ", Number(server, "LastTerm"));
        Line(text, "      Last Index:      ", Number(server, "LastIndex"));
        if (members.Where(member => member.Id == server.Text("ID")).MaxBy(static member => member.IsAlive) is { } agent)
            Line(text, "      Product:         ", $"{agent.Product} {agent.Version}".TrimEnd());
        JsonProperty[] meta = [.. server.Members("Meta")];
        if (meta.Length == 0) return;
        Line(text, "      Meta", "");
        foreach (JsonProperty pair in meta)
            Line(text, "         ", $"{GoText.Quote(pair.Name)}: {GoText.Quote(pair.Value.Text())}");
    }

    private static void Line(StringBuilder text, string label, string value) =>
        text.Append(label).Append(TerminalText.Escape(value)).Append('\n');

    private static string Flag(JsonElement element, string name) => element.Flag(name) ? "true" : "false";

    private static string Number(JsonElement element, string name) => element.Number(name).ToString(CultureInfo.InvariantCulture);
}
