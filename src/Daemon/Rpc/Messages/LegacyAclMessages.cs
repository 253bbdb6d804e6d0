using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>One token in the form of the old system.</summary>
[ConsulStruct("ACLSpecificRequest")]
public sealed class LegacyAclGetRequest : QueryRequest
{
    /// <summary>The secret.</summary>
    [Field("ACL")]
    public string Acl { get; set; } = "";
}

/// <summary>
/// Asks what a token may do, in the words of the old system. Clients do so until all servers have shown that they know another.
/// </summary>
[ConsulStruct("ACLPolicyResolveLegacyRequest")]
public sealed class LegacyPolicyRequest : QueryRequest
{
    /// <summary>The secret.</summary>
    [Field("ACL")]
    public string Acl { get; set; } = "";

    /// <summary>Of the answer that the caller has.</summary>
    public string ETag { get; set; } = "";
}

[ConsulStruct("ACLPolicyResolveLegacyResponse", IsReply = true)]
public sealed record LegacyPolicyResponse
{
    public string ETag { get; init; } = "";

    /// <summary>What counts where no rule matches: <c>allow</c>, <c>deny</c> or <c>manage</c>.</summary>
    public string Parent { get; init; } = "";

    /// <summary>Null when the caller has it already.</summary>
    public LegacyPolicy? Policy { get; init; }

    /// <summary>How long it may be used.</summary>
    [Field("TTL")]
    public TimeSpan Ttl { get; init; }
}

/// <summary>Rules, each for all names that begin with its own. The fields for rules with a prefix are always nil here.</summary>
[ConsulStruct("acl.Policy")]
public sealed record LegacyPolicy
{
    [Field("ID")]
    public string Id { get; init; } = "";

    public ulong Revision { get; init; }

    [Field("ACL")]
    public string Acl { get; init; } = "";

    [Field(EmptyAsNil = true)]
    public IReadOnlyList<LegacyAgentRule>? Agents { get; init; }

    public IReadOnlyList<LegacyAgentRule>? AgentPrefixes { get; init; }

    [Field(EmptyAsNil = true)]
    public IReadOnlyList<LegacyKeyRule>? Keys { get; init; }

    public IReadOnlyList<LegacyKeyRule>? KeyPrefixes { get; init; }

    [Field(EmptyAsNil = true)]
    public IReadOnlyList<LegacyNodeRule>? Nodes { get; init; }

    public IReadOnlyList<LegacyNodeRule>? NodePrefixes { get; init; }

    [Field(EmptyAsNil = true)]
    public IReadOnlyList<LegacyServiceRule>? Services { get; init; }

    public IReadOnlyList<LegacyServiceRule>? ServicePrefixes { get; init; }

    [Field(EmptyAsNil = true)]
    public IReadOnlyList<LegacyAgentRule>? Sessions { get; init; }

    public IReadOnlyList<LegacyAgentRule>? SessionPrefixes { get; init; }

    [Field(EmptyAsNil = true)]
    public IReadOnlyList<LegacyEventRule>? Events { get; init; }

    public IReadOnlyList<LegacyEventRule>? EventPrefixes { get; init; }

    [Field(EmptyAsNil = true)]
    public IReadOnlyList<LegacyKeyRule>? PreparedQueries { get; init; }

    public IReadOnlyList<LegacyKeyRule>? PreparedQueryPrefixes { get; init; }

    public string Keyring { get; init; } = "";

    public string Operator { get; init; } = "";
}

/// <summary>A rule for agents, or for the sessions of a node.</summary>
[ConsulStruct("acl.AgentRule")]
public sealed record LegacyAgentRule(string Node, string Policy);

/// <summary>A rule for keys, or for prepared queries.</summary>
[ConsulStruct("acl.KeyRule")]
public sealed record LegacyKeyRule(string Prefix, string Policy);

[ConsulStruct("acl.NodeRule")]
public sealed record LegacyNodeRule(string Name, string Policy);

[ConsulStruct("acl.EventRule")]
public sealed record LegacyEventRule(string Event, string Policy);

[ConsulStruct("acl.ServiceRule")]
public sealed record LegacyServiceRule(string Name, string Policy, string Intentions);
