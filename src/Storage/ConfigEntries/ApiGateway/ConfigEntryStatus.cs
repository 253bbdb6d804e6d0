using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>A config entry with a status that the leader maintains. Comparisons ignore it, and an ordinary write keeps it.</summary>
public interface IStatusEntry : IConfigEntry
{
    ConfigEntryStatus Status { get; }

    IStatusEntry WithStatus(ConfigEntryStatus status);
}

/// <summary>The status of an API gateway or route. A status that a client sends is discarded.</summary>
[ConsulStruct("Status")]
public sealed record ConfigEntryStatus
{
    /// <summary>Consul stores statuses too, but servers of levels 1 and 2 cannot apply the commands that write them.</summary>
    public const int Level = 3;

    private const string FeatureName = "the statuses of API gateways and routes";

    public static readonly StateFeature Feature = new(Level, FeatureName);

    [Field(Level = Level, Feature = FeatureName, Describes = true)]
    public IReadOnlyList<StatusCondition>? Conditions { get; init; }
}

[ConsulStruct("Condition")]
public sealed record StatusCondition
{
    public string Type { get; init; } = "";

    /// <summary><c>True</c> or <c>False</c>.</summary>
    public string Status { get; init; } = "";

    public string Reason { get; init; } = "";

    public string Message { get; init; } = "";

    /// <summary>The listener or parent that the condition describes. Its fields are empty for the entry as a whole.</summary>
    public ResourceReference? Resource { get; init; }

    public GoTime? LastTransitionTime { get; init; }
}
