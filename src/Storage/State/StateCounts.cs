using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State;

/// <summary>The number of objects in a state.</summary>
/// <param name="Services">The number of distinct service names.</param>
public readonly record struct StateCounts(int Nodes, int Services, int Instances, int KvEntries);

/// <summary>The number of checks in each status.</summary>
public readonly record struct CheckCounts(int Passing, int Warning, int Critical)
{
    public static CheckCounts Create(IEnumerable<HealthCheck> checks) =>
        checks.Aggregate(default(CheckCounts), static (counts, check) => counts.With(check));

    /// <summary>Adds a check to the counts. Any status other than passing or warning counts as critical.</summary>
    public CheckCounts With(HealthCheck check) => check.Status switch
    {
        CheckStatus.Passing => this with { Passing = Passing + 1 },
        CheckStatus.Warning => this with { Warning = Warning + 1 },
        _ => this with { Critical = Critical + 1 },
    };
}
