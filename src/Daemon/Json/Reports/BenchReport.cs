using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>The results of the <c>bench</c> command.</summary>
/// <param name="Rate">The target rate in requests per second; 0 for unlimited.</param>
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
    double ClientCpuMicrosecondsPerRequest);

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
