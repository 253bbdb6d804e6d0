using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>The health of a datacenter's servers, in the format that predates the autopilot state.</summary>
/// <param name="FailureTolerance">How many healthy voters may fail without an outage.</param>
[ConsulStruct("OperatorHealthReply")]
public sealed record AutopilotHealth(
    bool Healthy, int FailureTolerance, [property: Field(EmptyAsNil = true)] IReadOnlyList<AutopilotServerHealth> Servers);

/// <param name="SerfStatus">The server's Serf status: 0 none, 1 alive, 2 leaving, 3 left, 4 failed.</param>
/// <param name="LastContactNs">Nanoseconds since the server's last contact with the leader.</param>
/// <param name="LastTerm">The term of the server's last log entry.</param>
/// <param name="LastIndex">The index of the server's last log entry.</param>
/// <param name="StableSince">When <paramref name="Healthy"/> last changed.</param>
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
    GoTime StableSince)
{
    /// <summary>Whether the server is a read replica. Absent if it is not.</summary>
    [Field(OmitEmpty = true, OmitEmptyInMsgPack = true)]
    public bool ReadReplica { get; init; }
}

/// <summary>The autopilot state. Enterprise-only fields are nil.</summary>
[ConsulStruct("State")]
public sealed record AutopilotReport
{
    public bool Healthy { get; init; }

    public int FailureTolerance { get; init; }

    /// <summary>The servers, keyed by ID.</summary>
    public SortedMap<AutopilotServer>? Servers { get; init; }

    /// <summary>The leader's ID; empty if there is no leader.</summary>
    public string Leader { get; init; } = "";

    [Field(EmptyAsNil = true)]
    public IReadOnlyList<string> Voters { get; init; } = [];

    public FreeMap? Ext { get; init; }
}

/// <param name="State">The server's Raft state.</param>
[ConsulStruct("ServerState")]
public sealed record AutopilotServer(
    AutopilotServerFacts Server, string State, AutopilotServerStats Stats, AutopilotServerVerdict Health);

/// <summary>Information about a server from the gossip pool and the catalog.</summary>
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

    /// <summary>The node metadata; null until the node is in the catalog.</summary>
    public SortedMap<string>? Meta { get; init; }

    public int RaftVersion { get; init; }

    /// <summary>Never set, as in Consul. The server's state carries the same information.</summary>
    public bool IsLeader { get; init; }

    public string NodeType { get; init; } = "";

    public FreeMap? Ext { get; init; }
}

[ConsulStruct("ServerStats")]
public readonly record struct AutopilotServerStats([property: Field("LastContact")] long LastContactNs, ulong LastTerm, ulong LastIndex);

/// <param name="StableSince">When the server's health last changed.</param>
[ConsulStruct("ServerHealth")]
public readonly record struct AutopilotServerVerdict(bool Healthy, GoTime StableSince);

/// <summary>Removes a server from the Raft configuration, by address or by ID depending on the RPC method.</summary>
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
