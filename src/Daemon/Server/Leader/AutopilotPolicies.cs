using Consul.Fast.Consensus;
using Consul.Fast.Consensus.Autopilot;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>
/// Provides the cluster's stored autopilot configuration, which the first leader initializes from its own settings. Thread safe.
/// </summary>
/// <param name="initial">The configuration to store if none exists.</param>
internal sealed class AutopilotPolicies(StateStore store, CommandProposer commands, AutopilotConfiguration initial, ILogger logger)
{
    /// <summary>Converts an agent's autopilot settings to the stored format.</summary>
    public static AutopilotConfiguration Initial(AutopilotConfig config) => new()
    {
        CleanupDeadServers = config.CleanupDeadServers,
        LastContactThresholdNs = GoDuration.ToNanoseconds(config.LastContactThreshold),
        MaxTrailingLogs = config.MaxTrailingLogs,
        MinQuorum = config.MinQuorum,
        ServerStabilizationTimeNs = GoDuration.ToNanoseconds(config.ServerStabilizationTime),
        RedundancyZoneTag = config.RedundancyZoneTag,
        DisableUpgradeMigration = config.DisableUpgradeMigration,
        UpgradeVersionTag = config.UpgradeVersionTag,
    };

    /// <summary>
    /// Returns the current policy. If none is stored and storing the initial configuration fails, logs the error and returns null.
    /// </summary>
    public async ValueTask<AutopilotPolicy?> GetAsync()
    {
        if (store.Current.Autopilot is { } stored) return GetPolicy(stored);
        ProposalResult result = await commands.ProposeAsync(new AutopilotRequest { Configuration = initial });
        if (ProposalError.Describe(result) is not { } error) return GetPolicy(initial);
        AutopilotLog.ConfigurationNotStored(logger, error);
        return null;
    }

    private static AutopilotPolicy GetPolicy(AutopilotConfiguration configuration) => new()
    {
        CleanupDeadServers = configuration.CleanupDeadServers,
        LastContactThresholdNs = configuration.LastContactThresholdNs,
        MaxTrailingLogs = configuration.MaxTrailingLogs,
        MinQuorum = configuration.MinQuorum,
        StabilizationTime = GoDuration.ToTimeSpan(configuration.ServerStabilizationTimeNs),
    };
}
