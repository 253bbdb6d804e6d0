using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>How a server is, in its own words.</summary>
[ConsulStruct]
public sealed record ServerReport
{
    /// <summary>Of this product.</summary>
    public string Version { get; init; } = "";

    /// <summary>Its time, in nanoseconds since 1970.</summary>
    [Field("Clock")]
    public long ClockNs { get; init; }

    /// <summary>Of the disk with its data; 0 when it keeps none.</summary>
    public long DiskBytes { get; init; }

    public long DiskFreeBytes { get; init; }

    /// <summary>When its certificate ends, in seconds since 1970; 0 without one.</summary>
    public long CertificateEnd { get; init; }

    /// <summary><c>ip:port</c> of the leader that it knows, empty for none.</summary>
    public string Leader { get; init; } = "";

    /// <summary>As in <see cref="RaftStats"/>.</summary>
    public string LastContact { get; init; } = "";

    public ulong LastIndex { get; init; }

    public ulong LastTerm { get; init; }

    /// <summary>The id of the cluster that its log belongs to; empty while it knows none.</summary>
    public string Cluster { get; init; } = "";

    /// <summary>Its cluster was recovered without it.</summary>
    public bool GivenUp { get; init; }

    /// <summary>Why the server is fenced and rejects requests; empty when it is not.</summary>
    public string FenceReason { get; init; } = "";

    /// <summary>It leads, the mesh is on, and its certificate authority cannot sign.</summary>
    public bool AuthorityDown { get; init; }

    /// <summary>Why its last scheduled snapshot was not saved; empty when it was.</summary>
    public string BackupError { get; init; } = "";
}

/// <summary>A server of the datacenter as another one finds it.</summary>
[ConsulStruct]
public sealed record ServerCondition
{
    [Field("ID")]
    public string Id { get; init; } = "";

    public string Node { get; init; } = "";

    public string Address { get; init; } = "";

    /// <summary>The gossip pool's word: <c>alive</c>, <c>failed</c>, <c>left</c>, or <c>none</c>.</summary>
    public string Status { get; init; } = "";

    /// <summary>Whether it is among the servers of Raft.</summary>
    public bool InRaft { get; init; }

    public bool Voter { get; init; }

    /// <summary>Something took the question, even if it only refused.</summary>
    public bool Answers { get; init; }

    /// <summary>Why there is no report; empty when there is one.</summary>
    public string Error { get; init; } = "";

    /// <summary>How far its clock is ahead of that of the server that asked, in nanoseconds.</summary>
    [Field("ClockAhead")]
    public long ClockAheadNs { get; init; }

    public ServerReport Report { get; init; } = new();
}

/// <summary>Wants another server to lead.</summary>
/// <param name="Id">The one that is to; empty for the one that is most up to date.</param>
[ConsulStruct]
public sealed record RaftTransferLeaderRequest(string Datacenter, [property: Field("ID")] string Id, string Token) : IDatacenterRequest
{
    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };
}

/// <summary>Wants the cluster to go on without servers that are lost.</summary>
[ConsulStruct]
public sealed record RaftRecoverRequest : IDatacenterRequest
{
    public string Datacenter { get; init; } = "";

    /// <summary>Ids of the servers that are given up: those that do not answer, all of them and no other.</summary>
    public IReadOnlyList<string> GivenUp { get; init; } = [];

    public string Token { get; init; } = "";

    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };
}

/// <summary>Tells a survivor under which id its cluster goes on.</summary>
[ConsulStruct]
public sealed record RaftGoOnRequest : IDatacenterRequest
{
    public string Datacenter { get; init; } = "";

    public string Cluster { get; init; } = "";

    /// <summary>It is the one that goes on, alone at first.</summary>
    public bool Lead { get; init; }

    public string Token { get; init; } = "";

    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };
}
