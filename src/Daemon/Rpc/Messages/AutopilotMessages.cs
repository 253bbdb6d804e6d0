using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>The health of a datacenter's servers, in the older form.</summary>
/// <param name="FailureTolerance">How many healthy voters may fail without an outage.</param>
[ConsulStruct("OperatorHealthReply")]
public sealed record AutopilotHealth(
    bool Healthy, int FailureTolerance, [property: Field(EmptyAsNil = true)] IReadOnlyList<AutopilotServerHealth> Servers);

/// <param name="SerfStatus">How the gossip pool sees it: 0 not at all, 1 alive, 2 leaving, 3 left, 4 failed.</param>
/// <param name="LastContactNs">Nanoseconds since its last contact with the leader.</param>
/// <param name="LastTerm">Of the last entry in its log.</param>
/// <param name="LastIndex">Of the same entry.</param>
/// <param name="StableSince">When <paramref name="Healthy"/> changed last.</param>
[ConsulStruct("ServerHealth")]
public sealed record AutopilotServerHealth(
    [property: Field("ID")] string Id,
    string Name,
    string Address,
    int SerfStatus,
    string Version,
    bool Leader,
    [property: Field("LastContact")] long LastContactNs,
    ulong LastTerm,
    ulong LastIndex,
    bool Healthy,
    bool Voter,
    GoTime StableSince);

/// <summary>What the autopilot sees. What only Enterprise servers fill is nil.</summary>
[ConsulStruct("State")]
public sealed record AutopilotReport
{
    public bool Healthy { get; init; }

    public int FailureTolerance { get; init; }

    /// <summary>By id.</summary>
    public SortedMap<AutopilotServer>? Servers { get; init; }

    /// <summary>Its id, empty for none.</summary>
    public string Leader { get; init; } = "";

    [Field(EmptyAsNil = true)]
    public IReadOnlyList<string> Voters { get; init; } = [];

    public FreeMap? Ext { get; init; }
}

/// <param name="State">What it is in Raft.</param>
[ConsulStruct("ServerState")]
public sealed record AutopilotServer(
    AutopilotServerFacts Server, string State, AutopilotServerStats Stats, AutopilotServerVerdict Health);

/// <summary>What the pool and the catalog know of a server.</summary>
[ConsulStruct("Server")]
public sealed record AutopilotServerFacts
{
    public static readonly AutopilotServerFacts None = new();

    [Field("ID")]
    public string Id { get; init; } = "";

    public string Name { get; init; } = "";

    public string Address { get; init; } = "";

    public string NodeStatus { get; init; } = "";

    public string Version { get; init; } = "";

    /// <summary>Null while the catalog does not know its node.</summary>
    public SortedMap<string>? Meta { get; init; }

    public int RaftVersion { get; init; }

    /// <summary>Never set, by Consul neither: the server's state has the same information.</summary>
    public bool IsLeader { get; init; }

    public string NodeType { get; init; } = "";

    public FreeMap? Ext { get; init; }
}

[ConsulStruct("ServerStats")]
public readonly record struct AutopilotServerStats([property: Field("LastContact")] long LastContactNs, ulong LastTerm, ulong LastIndex);

/// <param name="StableSince">When the verdict changed last.</param>
[ConsulStruct("ServerHealth")]
public readonly record struct AutopilotServerVerdict(bool Healthy, GoTime StableSince);

/// <summary>Removal of a server from the Raft configuration, by what the method's name says.</summary>
[ConsulStruct]
public sealed record RaftRemovePeerRequest : IDatacenterRequest
{
    public string Datacenter { get; init; } = "";

    public string Address { get; init; } = "";

    [Field("ID")]
    public string Id { get; init; } = "";

    public string Token { get; init; } = "";

    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };
}
