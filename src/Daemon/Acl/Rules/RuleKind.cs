using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Acl.Rules;

/// <summary>A kind of block: <c>key</c>, <c>key_prefix</c> and so on.</summary>
/// <param name="Word">The block's keyword.</param>
/// <param name="Record">The Go struct name used in error messages; <paramref name="Label"/> is the struct's name field.</param>
/// <param name="HasList">Whether the <c>list</c> level is valid.</param>
/// <param name="IsLong">Whether error messages include the <c>EnterpriseRule</c> field.</param>
internal sealed record RuleKind(
    string Word, AccessResource Resource, bool IsPrefix, string Record, string Label, bool HasList = false, bool IsLong = false)
{
    /// <summary>All kinds, in validation order.</summary>
    public static readonly IReadOnlyList<RuleKind> All =
    [
        .. Pair("agent", AccessResource.Agent, "AgentRule", "Node"),
        .. Pair("key", AccessResource.Key, "KeyRule", "Prefix", hasList: true, isLong: true),
        .. Pair("node", AccessResource.Node, "NodeRule", "Name", isLong: true),
        .. Pair("service", AccessResource.Service, "ServiceRule", "Name", isLong: true),
        .. Pair("session", AccessResource.Session, "SessionRule", "Node"),
        .. Pair("event", AccessResource.Event, "EventRule", "Event"),
        .. Pair("query", AccessResource.Query, "PreparedQueryRule", "Prefix"),
    ];

    /// <summary>Formats the rule as Consul prints its Go struct, because tools and users rely on these messages.</summary>
    public string Describe(WrittenRule rule)
    {
        string intentions = Resource == AccessResource.Service ? $", Intentions:{GoText.Quote(rule.Intentions)}" : "";
        string last = IsLong ? ", EnterpriseRule:acl.EnterpriseRule{}" : "";
        return $"&acl.{Record}{{{Label}:{GoText.Quote(rule.Name)}, Policy:{GoText.Quote(rule.Policy)}{intentions}{last}}}";
    }

    private static RuleKind[] Pair(
        string word, AccessResource resource, string record, string label, bool hasList = false, bool isLong = false) =>
    [
        new(word, resource, false, record, label, hasList, isLong),
        new(word + "_prefix", resource, true, record, label, hasList, isLong),
    ];
}

/// <summary>A rule as it was written.</summary>
internal readonly record struct WrittenRule(string Name, string Policy, string Intentions);
