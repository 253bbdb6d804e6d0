namespace Consul.Fast.Storage.Records;

/// <summary>The autopilot settings by which the leader manages the cluster's servers. A singleton record.</summary>
[ConsulStruct]
public sealed record AutopilotConfiguration
{
    /// <summary>Removes failed servers when replacements join.</summary>
    public bool CleanupDeadServers { get; init; }

    /// <summary>A server is unhealthy if it has had no contact with the leader for longer than this.</summary>
    [Field("LastContactThreshold", DurationText = true)]
    public long LastContactThresholdNs { get; init; }

    /// <summary>A server is unhealthy if its log trails the leader's by more entries than this.</summary>
    public ulong MaxTrailingLogs { get; init; }

    /// <summary>Dead voters are not removed while the voter count is at or below this value; 0 for no minimum.</summary>
    public ulong MinQuorum { get; init; }

    /// <summary>How long a server must be healthy before it is promoted to voter.</summary>
    [Field("ServerStabilizationTime", DurationText = true)]
    public long ServerStabilizationTimeNs { get; init; }

    /// <summary>Stored and returned, but only Enterprise servers act on it. The same applies to the two upgrade settings below.</summary>
    public string RedundancyZoneTag { get; init; } = "";

    public bool DisableUpgradeMigration { get; init; }

    public string UpgradeVersionTag { get; init; } = "";

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }
}
