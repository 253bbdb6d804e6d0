using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks.External;

/// <summary>One definition in the catalog, and its result that has not been written. Guarded by its <see cref="CheckLedger"/>.</summary>
/// <param name="runId">Unique for each definition, so that a late result of a replaced definition is dropped.</param>
internal sealed class TrackedCheck(string runId, HealthCheck row)
{
    /// <summary>The definition to run, unless <see cref="Rejection"/> is set.</summary>
    public CheckType Type { get; } = ExternalDefinition.ToCheckType(row.Definition) with { CheckId = runId };

    /// <summary>Why the definition never runs, or null.</summary>
    public string? Rejection { get; } = ExternalDefinition.FindRejection(row.Definition);

    /// <summary>The check as it was last read from the catalog.</summary>
    public HealthCheck Row { get; set; } = row;

    /// <summary>The last result. Its status is null if the check was rejected.</summary>
    public (string? Status, string Output)? Result { get; set; }

    /// <summary>When the current series of critical results began.</summary>
    public long? CriticalSince { get; set; }

    /// <summary>The time between the first and the last result of that series.</summary>
    public TimeSpan CriticalFor { get; set; }

    /// <summary>When a write was sent whose effect <see cref="Row"/> does not show yet.</summary>
    public long? SentAt { get; set; }

    /// <summary>When the last write succeeded that changed only the output.</summary>
    public long? OutputWrittenAt { get; set; }

    /// <summary>Whether ACLs denied the write of a result that the catalog still lacks.</summary>
    public bool IsDenied { get; set; }

    /// <summary>The output that <see cref="CheckLedger.Review"/> has reported since the last success.</summary>
    public string? FirstDispute { get; set; }

    public bool IsRejected => Result is { Status: null };

    /// <summary>Returns whether a new version of the row is the same registration with the same definition.</summary>
    public bool Matches(HealthCheck next) => ReferenceEquals(next, Row)
        || (next.CreateIndex == Row.CreateIndex && next.ServiceId == Row.ServiceId
            && ExternalDefinition.FindRejection(next.Definition) == Rejection
            && CheckKinds.SameDefinition(Type, ExternalDefinition.ToCheckType(next.Definition) with { CheckId = Type.CheckId }));
}
