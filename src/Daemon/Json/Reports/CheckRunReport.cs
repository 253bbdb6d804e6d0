using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>A local check and its last run.</summary>
/// <param name="Status">The check's status.</param>
/// <param name="LastRun">Null if the check has had no run or update since the agent started, and for an alias check.</param>
[ConsulStruct]
internal sealed record CheckRunReport(
    [property: Field("CheckID")] string CheckId, [property: Field("ServiceID")] string ServiceId, string Type, string Status,
    LastCheckRun? LastRun);

/// <summary>One run of a check, or one update of a TTL check.</summary>
/// <param name="Time">When it started.</param>
/// <param name="Duration">How long it took, such as <c>1.2ms</c>.</param>
/// <param name="Status">Its result, which becomes the check's status once the threshold of consecutive results is reached.</param>
[ConsulStruct]
internal sealed record LastCheckRun(GoTime Time, string Duration, string Status, string Output);
