using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Daemon.Rpc.Methods;

namespace Consul.Fast.Daemon.Dns.Answers;

/// <summary>What a search for a name of the zone has found.</summary>
internal enum FindingKind
{
    /// <summary>The name, with or without records.</summary>
    Found,

    /// <summary>The name, but no record of the type; the zone says so.</summary>
    NoData,

    /// <summary>No such name.</summary>
    Unknown,

    /// <summary>The servers cannot tell.</summary>
    Failed,
}

/// <inheritdoc cref="FindingKind"/>
/// <param name="Others">What goes with the answers without belonging to one of them.</param>
internal readonly record struct Finding(FindingKind Kind, AnswerSection Answers, AnswerSection Others)
{
    /// <summary>Holds for the network alone for which it was asked.</summary>
    public bool IsForSubnet { get; init; }

    public static readonly Finding Empty = new(FindingKind.Found, AnswerSection.Empty, AnswerSection.Empty);

    public static readonly Finding Unknown = Empty with { Kind = FindingKind.Unknown };

    /// <summary>Records, or none of the type.</summary>
    public static Finding Of(AnswerSection answers) =>
        new(answers.Parts.Count > 0 ? FindingKind.Found : FindingKind.NoData, answers, AnswerSection.Empty);

    /// <summary>A datacenter or a query that nobody knows is a name that does not exist; anything else is a failure.</summary>
    public static Finding Of(string error)
    {
        bool isUnknown = error.Contains(RpcErrors.NoPathToDatacenter, StringComparison.Ordinal)
            || error.Contains(PreparedQueryMethods.NotFound, StringComparison.Ordinal);
        return Empty with { Kind = isUnknown ? FindingKind.Unknown : FindingKind.Failed };
    }
}
