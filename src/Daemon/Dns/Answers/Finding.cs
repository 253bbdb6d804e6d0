using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Daemon.Rpc.Methods;

namespace Consul.Fast.Daemon.Dns.Answers;

/// <summary>The result of looking up a name in the zone.</summary>
internal enum FindingKind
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

/// <inheritdoc cref="FindingKind"/>
/// <param name="Others">Records that accompany the answer section without belonging to a specific answer.</param>
internal readonly record struct Finding(FindingKind Kind, AnswerSection Answers, AnswerSection Others)
{
    /// <summary>Whether the result is valid only for the client's subnet.</summary>
    public bool IsForSubnet { get; init; }

    public static readonly Finding Empty = new(FindingKind.Found, AnswerSection.Empty, AnswerSection.Empty);

    public static readonly Finding Unknown = Empty with { Kind = FindingKind.Unknown };

    public static readonly Finding NoData = Empty with { Kind = FindingKind.NoData };

    public static readonly Finding Failed = Empty with { Kind = FindingKind.Failed };

    /// <summary>Returns a result with the given records, or NODATA if there are none.</summary>
    public static Finding Of(AnswerSection answers) =>
        new(answers.Parts.Count > 0 ? FindingKind.Found : FindingKind.NoData, answers, AnswerSection.Empty);

    /// <summary>Maps an error to a result: NXDOMAIN for an unknown datacenter or prepared query, and a failure otherwise.</summary>
    public static Finding Of(string error)
    {
        bool isUnknown = RpcErrors.IsNoPathToDatacenter(error) || PreparedQueryMethods.IsNotFound(error);
        return isUnknown ? Unknown : Failed;
    }
}
