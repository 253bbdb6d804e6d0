using System.Globalization;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Operator;

/// <summary><c>consul operator autopilot get-config</c>: prints the autopilot configuration.</summary>
internal sealed class OperatorAutopilotGetConfigCommand : OperatorCommand
{
    public override string Name => "operator autopilot get-config";

    public override string Synopsis => "Prints autopilot's settings";

    protected override StrayArguments StrayArguments => StrayArguments.Warn;

    protected override string Usage => """
        Usage: consul-fast operator autopilot get-config [options]

          Prints the settings by which the leader promotes and removes servers.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        Reply reply = await client.GetAsync("/v1/operator/autopilot/configuration", new QueryText().AddIf(Shared.Stale, "stale"));
        if (!reply.TryRead(Describe, out string? text, out string error))
            return context.Fail($"Error querying Autopilot configuration: {error}");
        context.Out.WriteLine(text);
        return ExitCode.Success;
    }

    private static string Describe(JsonElement root) => string.Join('\n',
    [
        $"CleanupDeadServers = {Flag(root, "CleanupDeadServers")}",
        $"LastContactThreshold = {root.Text("LastContactThreshold")}",
        $"MaxTrailingLogs = {Number(root, "MaxTrailingLogs")}",
        $"MinQuorum = {Number(root, "MinQuorum")}",
        $"ServerStabilizationTime = {root.Text("ServerStabilizationTime")}",
        $"RedundancyZoneTag = {TerminalText.Quote(root.Text("RedundancyZoneTag"))}",
        $"DisableUpgradeMigration = {Flag(root, "DisableUpgradeMigration")}",
        $"UpgradeVersionTag = {TerminalText.Quote(root.Text("UpgradeVersionTag"))}",
    ]);

    private static string Flag(JsonElement root, string name) => root.Flag(name) ? "true" : "false";

    private static string Number(JsonElement root, string name) => root.Number(name).ToString(CultureInfo.InvariantCulture);
}
