using Consul.Fast.Daemon.Config.Definitions;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Acl;

/// <summary>
/// Recognizes the ACL tokens behind join tokens. They are ordinary tokens, whose descriptions are stored data and must keep their form.
/// </summary>
internal static class JoinTokenRules
{
    /// <summary>An empty policy. A local token that links it admits clients.</summary>
    public const string PolicyName = "agent-join";

    public const string PolicyDescription = "Lets a local token admit client agents. It grants nothing else";
    public const string DnsTokenDescription = "DNS token of the hosts that have joined with a join token";

    /// <summary>Stands for the server token, which has no accessor ID, in the description of a host token.</summary>
    public const string ServerAdmitter = "the server token";

    /// <summary>With the longest datacenter name, a certificate's name still fits into a DNS name.</summary>
    private const int NodeNameMax = 128;

    private const string HostPrefix = "Host token of ";
    private const string AdmitterSeparator = ", admitted by ";

    /// <param name="token">Its links must have their names.</param>
    public static bool IsJoinToken(AclToken token) => token.Local && token.Policies?.Any(static link => link.Name == PolicyName) == true;

    /// <param name="admitter">The accessor ID of a join token, or <see cref="ServerAdmitter"/>.</param>
    public static string DescribeHostToken(string node, string admitter) => HostPrefix + node + AdmitterSeparator + admitter;

    /// <summary>Returns the node and the admitter of a host token, or null for any other token.</summary>
    public static (string Node, string Admitter)? ReadHostToken(AclToken token)
    {
        if (token is not { Local: true, NodeIdentities: [{ NodeName: var node }] }) return null;
        string start = DescribeHostToken(node, admitter: "");
        return token.Description.StartsWith(start, StringComparison.Ordinal) ? (node, token.Description[start.Length..]) : null;
    }

    /// <summary>Like the catalog, this ignores the case of the name.</summary>
    public static bool IsHostTokenOf(AclToken token, string node) =>
        node.Equals(ReadHostToken(token)?.Node, StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns why a node name cannot be part of a certificate's name and of an ACL rule, or null.</summary>
    public static string? CheckNodeName(string name) => name.Length <= NodeNameMax && name.Split('.').All(IsLabel) ? null
        : $"a join token needs a node name of at most {NodeNameMax} characters that is a valid host name";

    private static bool IsLabel(string label) =>
        label.Length is > 0 and <= DefinitionRules.MaxDnsLabel && label[0] != '-' && label[^1] != '-'
        && label.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');
}
