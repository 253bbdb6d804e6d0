namespace Consul.Fast.Storage.Records;

/// <summary>A health check in the catalog, on a node or on one of its services.</summary>
[ConsulStruct(RaftIndex = 11, EnterpriseMeta = 13)]
public sealed record HealthCheck : ILeveled
{
    public const string SessionType = "session";

    private readonly PeerSlot<HealthCheckDefinition> _slot;

    [Field(Number = 1)]
    public string Node { get; init; } = "";

    [Field("CheckID", GoType = "types.CheckID", Number = 2)]
    public string CheckId { get; init; } = "";

    [Field(Number = 3)]
    public string Name { get; init; } = "";

    /// <summary>One of <see cref="CheckStatus"/>.</summary>
    [Field(Number = 4)]
    public string Status { get; init; } = "";

    [Field(Number = 5)]
    public string Notes { get; init; } = "";

    [Field(Number = 6)]
    public string Output { get; init; } = "";

    /// <summary>Empty for a node check.</summary>
    [Field("ServiceID", Number = 7)]
    public string ServiceId { get; init; } = "";

    [Field(Number = 8)]
    public string ServiceName { get; init; } = "";

    [Field(NullAsEmpty = true, Number = 9)]
    public IReadOnlyList<string>? ServiceTags { get; init; }

    /// <summary><c>ttl</c>, <c>http</c>, <c>tcp</c>, <c>script</c>, <c>alias</c>, ... or empty.</summary>
    [Field(NotCompared = true, Number = 12)]
    public string Type { get; init; } = "";

    [Field(NotCompared = true, Number = 15)]
    public string Interval { get; init; } = "";

    [Field(NotCompared = true, Number = 16)]
    public string Timeout { get; init; } = "";

    [Field(NotCompared = true, Number = 14)]
    public long ExposedPort { get; init; }

    /// <summary>The cluster peer that the row is imported from; empty for a local row.</summary>
    [Field(OmitEmpty = true, Number = 17, Level = ClusterPeering.Level, Feature = ClusterPeering.FeatureName)]
    public string PeerName { get => _slot.PeerName; init => _slot = new(_slot.Value, value); }

    [Field(NotInFilter = true, Number = 10)]
    public HealthCheckDefinition Definition
    {
        get => _slot.Value ?? HealthCheckDefinition.None;
        init => _slot = new(value == HealthCheckDefinition.None ? null : value, _slot.PeerName);
    }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    /// <summary>Whether the servers set the status when a session with the name in the definition is created or invalidated.</summary>
    public bool FollowsSession => Definition.SessionName.Length > 0 && Type == SessionType;

    StateFeature? ILeveled.RequiredFeature => FollowsSession ? new StateFeature(1, "session checks") : null;
}

public static class CheckStatus
{
    public const string Passing = "passing";
    public const string Warning = "warning";
    public const string Critical = "critical";

    /// <summary>Only as an aggregate of several checks; never stored.</summary>
    public const string Maintenance = "maintenance";

    /// <summary>Matches every status in queries.</summary>
    public const string Any = "any";
}
