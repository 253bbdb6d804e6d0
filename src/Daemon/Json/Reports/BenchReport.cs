using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>The results of the <c>bench</c> command.</summary>
/// <param name="Rate">The target rate in requests per second; 0 for unlimited.</param>
/// <param name="Requests">The successful requests, or the updates that watchers or clients received.</param>
/// <param name="ServerCpuMicrosecondsPerRequest">Omitted if the server process was not specified.</param>
[ConsulStruct(Lenient = true)]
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
    /// <summary>Absent in the steps of a ramp, and in the reports of release 0.3.0.</summary>
    [Field(OmitEmpty = true)]
    public BenchSetup? Setup { get; init; }

    /// <summary>Whether the command itself was short of CPU time.</summary>
    public bool GeneratorLimited { get; init; }

    /// <summary>Says why the command had too few connections for the rate, if it did.</summary>
    [Field(OmitEmpty = true)]
    public string ConnectionLimit { get; init; } = "";

    /// <summary>The time on the timeline at which the run or step began.</summary>
    [Field(OmitEmpty = true)]
    public double StartSeconds { get; init; }

    [Field(OmitEmpty = true)]
    public int? Elections { get; init; }

    /// <summary>Why the run or step failed.</summary>
    [Field(OmitEmpty = true)]
    public string Problem { get; init; } = "";

    /// <summary>Whether a signal ended the run or step early.</summary>
    [Field(OmitEmpty = true)]
    public bool Interrupted { get; init; }

    /// <summary>Absent in the steps of a ramp that held.</summary>
    [Field(OmitEmpty = true)]
    public BenchCause? Cause { get; init; }

    [Field(OmitEmpty = true)]
    public BenchChanges? Changes { get; init; }

    [Field(OmitEmpty = true)]
    public BenchClients? Clients { get; init; }

    /// <summary>If present, the other fields describe the last step that held, or else the first step.</summary>
    [Field(OmitEmpty = true)]
    public BenchRamp? Ramp { get; init; }

    /// <summary>Covers all steps. Absent where <see cref="Setup"/> is.</summary>
    [Field(OmitEmpty = true)]
    public BenchTimeline? Timeline { get; init; }
}

/// <summary>What a benchmark measured, when and how.</summary>
/// <param name="Product">The agent's product; empty, like its version, if the agent did not report it.</param>
/// <param name="Date">The start, in RFC 3339.</param>
/// <param name="Settings">The effective values of the flags that affect the results.</param>
[ConsulStruct(Lenient = true)]
internal sealed record BenchSetup(
    string Product, string Version, string Address, string Datacenter, string Date, string BenchVersion, SortedMap<string>? Settings)
{
    /// <summary>Whether the agent is a <c>server</c> or a <c>client</c>; empty if the agent did not report it.</summary>
    public string Role { get; init; } = "";

    /// <summary>Absent in the reports of release 0.5.0.</summary>
    [Field(OmitEmpty = true)]
    public BenchCluster? Cluster { get; init; }
}

/// <summary>The datacenter that a benchmark measured. A null value is unknown.</summary>
/// <param name="Servers">The Raft peers; empty if they are unknown.</param>
/// <param name="HttpTls">Whether the command's connections to the agent use TLS.</param>
/// <param name="RpcTls">Whether the agent's connections to the servers use TLS.</param>
[ConsulStruct(Lenient = true)]
internal sealed record BenchCluster(
    IReadOnlyList<BenchServer> Servers, [property: Field("HTTPTLS")] bool HttpTls, [property: Field("RPCTLS")] bool? RpcTls,
    [property: Field("ACLs")] bool? Acls);

/// <param name="Product">Empty, like the version, if it is unknown.</param>
/// <param name="Cores">The cores that the server may use; omitted if they are unknown.</param>
[ConsulStruct(Lenient = true)]
internal sealed record BenchServer(string Address, string Product, string Version, [property: Field(OmitEmpty = true)] double Cores);

/// <summary>What limited the agent or the servers at the end of a run or step.</summary>
/// <param name="Bottlenecks">The likeliest root cause comes first.</param>
/// <param name="Error">Why the servers' figures or the agent's limits are unknown.</param>
[ConsulStruct(Lenient = true)]
internal sealed record BenchCause(IReadOnlyList<BenchBottleneck> Bottlenecks, [property: Field(OmitEmpty = true)] string Error);

[ConsulStruct(Lenient = true)]
internal sealed record BenchBottleneck(string Kind, string Cause, string Remedy);

/// <summary>The results over time, in seconds since the start.</summary>
/// <param name="Intervals">Those in which a request was due.</param>
[ConsulStruct(Lenient = true)]
internal sealed record BenchTimeline(double IntervalSeconds, IReadOnlyList<BenchInterval> Intervals, IReadOnlyList<double> ElectionSeconds);

[ConsulStruct(Lenient = true)]
internal sealed record BenchInterval(
    double StartSeconds, long Requests, long Failures, double P50Microseconds, double P99Microseconds, double MaxMicroseconds);

/// <summary>The changes that reached all watchers or clients.</summary>
/// <param name="ServerCpuMicrosecondsPerUpdate">Counts only the time between a change and its last delivery.</param>
[ConsulStruct(Lenient = true)]
internal sealed record BenchChanges(
    long Count, BenchTimes? ReachedAllMicroseconds, [property: Field(OmitEmpty = true)] double ServerCpuMicrosecondsPerUpdate);

[ConsulStruct(Lenient = true)]
internal sealed record BenchClients(long Added, double ConnectSeconds, long LostSessions);

/// <param name="Held">The highest rate, or number of watchers or clients, that held; 0 if none did.</param>
[ConsulStruct(Lenient = true)]
internal sealed record BenchRamp(long Held, string Summary, IReadOnlyList<BenchReport> Steps);

/// <param name="Message">For a reason such as <c>status 429</c>, the agent's most frequent message.</param>
[ConsulStruct(Lenient = true)]
internal sealed record BenchFailure(string Reason, long Count, [property: Field(OmitEmpty = true)] string Message);

/// <summary>Latency statistics. P99.9 is the 99.9th percentile.</summary>
[ConsulStruct(Lenient = true)]
internal sealed record BenchTimes(
    double Mean,
    double P50,
    double P90,
    double P99,
    [property: Field("P99.9")] double P999,
    [property: Field("P99.99")] double P9999,
    double Max);
