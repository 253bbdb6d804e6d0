using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Daemon.Rpc.Methods;

namespace Consul.Fast.Daemon.Dns.Answers;

/// <summary>The result of looking up a name in the zone.</summary>
internal enum ZoneResultKind
{
    /// <summary>The name exists, with or without records.</summary>
    Found,

    /// <summary>The name exists but has no records of the requested type (NODATA).</summary>
    NoData,

    /// <summary>The name does not exist (NXDOMAIN).</summary>
    Unknown,

    /// <summary>The query to the servers failed (SERVFAIL).</summary>
    Failed,
}

/// <inheritdoc cref="ZoneResultKind"/>
/// <param name="Others">Records that accompany the answer section without belonging to a specific answer.</param>
internal readonly record struct ZoneResult(ZoneResultKind Kind, AnswerSection Answers, AnswerSection Others)
{
    /// <summary>Whether the result is valid only for the client's subnet.</summary>
    public bool IsForSubnet { get; init; }

    public static readonly ZoneResult Empty = new(ZoneResultKind.Found, AnswerSection.Empty, AnswerSection.Empty);

    public static readonly ZoneResult Unknown = Empty with { Kind = ZoneResultKind.Unknown };

    public static readonly ZoneResult NoData = Empty with { Kind = ZoneResultKind.NoData };

    public static readonly ZoneResult Failed = Empty with { Kind = ZoneResultKind.Failed };

    /// <summary>Returns a result with the given records, or NODATA if there are none.</summary>
    public static ZoneResult Create(AnswerSection answers) =>
        new(answers.Parts.Count > 0 ? ZoneResultKind.Found : ZoneResultKind.NoData, answers, AnswerSection.Empty);

    /// <summary>Maps an error to a result: NXDOMAIN for an unknown datacenter or prepared query, and a failure otherwise.</summary>
    public static ZoneResult Create(string error)
    {
        bool isUnknown = RpcErrors.IsNoPathToDatacenter(error) || PreparedQueryMethods.IsNotFound(error);
        return isUnknown ? Unknown : Failed;
    }
}
