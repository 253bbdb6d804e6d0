using System.Globalization;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Operator;

/// <summary>
/// <c>consul operator autopilot set-config</c>: updates the specified autopilot settings and leaves the others unchanged.
/// </summary>
internal sealed class OperatorAutopilotSetConfigCommand : OperatorCommand
{
    private const string Path = "/v1/operator/autopilot/configuration";

    private readonly Flag<bool> _cleanupDeadServers;
    private readonly Flag<ulong> _maxTrailingLogs;
    private readonly Flag<ulong> _minQuorum;
    private readonly Flag<long> _lastContactThreshold;
    private readonly Flag<long> _serverStabilizationTime;
    private readonly Flag<string> _redundancyZoneTag;
    private readonly Flag<bool> _disableUpgradeMigration;
    private readonly Flag<string> _upgradeVersionTag;

    public OperatorAutopilotSetConfigCommand()
    {
        _cleanupDeadServers = Setting(
            "cleanup-dead-servers",
            "Whether dead servers are removed once new ones have been added: `true|false`.",
            false, AutopilotFlagParsers.Bool);
        _maxTrailingLogs = Setting(
            "max-trailing-logs", "A server is unhealthy if it lacks more log entries than this.",
            0UL, AutopilotFlagParsers.UInt);
        _minQuorum = Setting(
            "min-quorum", "How many servers a cluster must have before autopilot may remove dead ones.", 0UL, AutopilotFlagParsers.UInt);
        _lastContactThreshold = Setting(
            "last-contact-threshold",
            "A server is unhealthy if it has not heard from the leader for this long, such as `200ms`.",
            0L, AutopilotFlagParsers.Duration);
        _serverStabilizationTime = Setting(
            "server-stabilization-time", "How long a server must be healthy before it is promoted to voter, such as `10s`.",
            0L, AutopilotFlagParsers.Duration);
        _redundancyZoneTag = Setting(
            "redundancy-zone-tag", "(Enterprise-only) The node_meta key that identifies a server's redundancy zone.",
            "", FlagParsers.String);
        _disableUpgradeMigration = Setting(
            "disable-upgrade-migration",
            "(Enterprise-only) Whether new servers are promoted without a migration: `true|false`.",
            false, AutopilotFlagParsers.Bool);
        _upgradeVersionTag = Setting(
            "upgrade-version-tag", "(Enterprise-only) The node_meta key that holds a server's version for upgrade migrations.",
            "", FlagParsers.String);
    }

    public override string Name => "operator autopilot set-config";

    public override string Synopsis => "Changes autopilot's settings";

    protected override StrayArguments StrayArguments => StrayArguments.Reject;

    protected override string Usage => """
        Usage: consul-fast operator autopilot set-config [options]

          Changes the settings that the flags name, for the whole datacenter. The others
          keep their values.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        Reply present = await client.GetAsync(Path);
        if (present.Error is { } unread) return context.Fail($"Error querying Autopilot configuration: {unread}");
        if (!AutopilotInput.TryRead(present.Body, new(), out AutopilotConfiguration configuration, out string malformed, lenient: true)
            || !present.TryRead(IndexOf, out string? index, out malformed))
        {
            return context.Fail($"Error querying Autopilot configuration: {malformed}");
        }

        Reply changed = await client.PutAsync(Path, new QueryText().Add("cas", index), Body(Merge(configuration)));
        if (changed.Error is { } error) return context.Fail($"Error setting Autopilot configuration: {error}");
        if (changed.IsTrue)
        {
            context.Out.WriteLine("Configuration updated!");
            return ExitCode.Success;
        }

        context.Out.WriteLine("Configuration could not be atomically updated, please try again");
        return ExitCode.Error;
    }

    private static string IndexOf(JsonElement root) => root.Number("ModifyIndex").ToString(CultureInfo.InvariantCulture);

    private static ByteArrayContent Body(AutopilotConfiguration configuration) =>
        new(JsonBytes.Encode(writer => RecordJson.Write(writer, configuration), JsonLayout.Compact));

    private AutopilotConfiguration Merge(AutopilotConfiguration present) => present with
    {
        CleanupDeadServers = GetValueOrDefault(_cleanupDeadServers, present.CleanupDeadServers),
        MaxTrailingLogs = GetValueOrDefault(_maxTrailingLogs, present.MaxTrailingLogs),
        MinQuorum = GetValueOrDefault(_minQuorum, present.MinQuorum),
        LastContactThresholdNs = GetValueOrDefault(_lastContactThreshold, present.LastContactThresholdNs),
        ServerStabilizationTimeNs = GetValueOrDefault(_serverStabilizationTime, present.ServerStabilizationTimeNs),
        RedundancyZoneTag = GetValueOrDefault(_redundancyZoneTag, present.RedundancyZoneTag),
        DisableUpgradeMigration = GetValueOrDefault(_disableUpgradeMigration, present.DisableUpgradeMigration),
        UpgradeVersionTag = GetValueOrDefault(_upgradeVersionTag, present.UpgradeVersionTag),
    };

    private static T GetValueOrDefault<T>(Flag<T> flag, T present) => flag.IsSet ? flag.Value : present;

    private Flag<T> Setting<T>(string name, string usage, T value, FlagParser<T> parse) =>
        Flags.Add(new Flag<T>(name, usage, value, "value", "", parse, shared: false));
}
