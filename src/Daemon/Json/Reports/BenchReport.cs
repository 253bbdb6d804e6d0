using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>The results of the <c>bench</c> command.</summary>
/// <param name="Rate">The target rate in requests per second; 0 for unlimited.</param>
/// <param name="Requests">The successful requests, or the updates that watchers or clients received.</param>
/// <param name="ServerCpuMicrosecondsPerRequest">Omitted if the server process was not specified.</param>
[ConsulStruct]
internal sealed record BenchReport(
    string Work,
    long Connections,
    long Rate,
    double Seconds,
    long Requests,
    double RequestsPerSecond,
    IReadOnlyList<BenchFailure> Failures,
    BenchTimes? LatencyMicroseconds,
    [property: Field(OmitEmpty = true)] double ServerCpuMicrosecondsPerRequest,
    [property: Field(OmitEmpty = true)] long ServerMemoryBytes,
    double ClientCpuMicrosecondsPerRequest)
{
    /// <summary>Whether the command itself was short of CPU time.</summary>
    public bool GeneratorLimited { get; init; }

    [Field(OmitEmpty = true)]
    public int? Elections { get; init; }

    /// <summary>Why the run or step failed.</summary>
    [Field(OmitEmpty = true)]
    public string Problem { get; init; } = "";

    [Field(OmitEmpty = true)]
    public BenchChanges? Changes { get; init; }

    [Field(OmitEmpty = true)]
    public BenchClients? Clients { get; init; }

    /// <summary>If present, the other fields describe the last step that held, or else the first step.</summary>
    [Field(OmitEmpty = true)]
    public BenchRamp? Ramp { get; init; }
}

/// <summary>The changes that reached all watchers or clients.</summary>
/// <param name="ServerCpuMicrosecondsPerUpdate">Counts only the time between a change and its last delivery.</param>
[ConsulStruct]
internal sealed record BenchChanges(
    long Count, BenchTimes? ReachedAllMicroseconds, [property: Field(OmitEmpty = true)] double ServerCpuMicrosecondsPerUpdate);

[ConsulStruct]
internal sealed record BenchClients(long Added, double ConnectSeconds, long LostSessions);

/// <param name="Held">The highest rate, or number of watchers or clients, that held; 0 if none did.</param>
[ConsulStruct]
internal sealed record BenchRamp(long Held, string Summary, IReadOnlyList<BenchReport> Steps);

[ConsulStruct]
internal sealed record BenchFailure(string Reason, long Count);

/// <summary>Latency statistics. P99.9 is the 99.9th percentile.</summary>
[ConsulStruct]
internal sealed record BenchTimes(
    double Mean,
    double P50,
    double P90,
    double P99,
    [property: Field("P99.9")] double P999,
    [property: Field("P99.99")] double P9999,
    double Max);
