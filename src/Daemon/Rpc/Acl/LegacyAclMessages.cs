using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>Reads one token in the legacy ACL format.</summary>
[ConsulStruct("ACLSpecificRequest")]
public sealed class LegacyAclGetRequest : QueryRequest
{
    /// <summary>The token secret.</summary>
    [Field("ACL")]
    public string Acl { get; set; } = "";
}

/// <summary>Resolves a token to a legacy policy. Clients use this until all servers advertise the new ACL system.</summary>
[ConsulStruct("ACLPolicyResolveLegacyRequest")]
public sealed class LegacyPolicyRequest : QueryRequest
{
    /// <summary>The token secret.</summary>
    [Field("ACL")]
    public string Acl { get; set; } = "";

    /// <summary>The ETag of the caller's cached policy.</summary>
    public string ETag { get; set; } = "";
}

[ConsulStruct("ACLPolicyResolveLegacyResponse", IsReply = true)]
public sealed record LegacyPolicyResponse
{
    public string ETag { get; init; } = "";

    /// <summary>The policy that applies if no rule matches: <c>allow</c>, <c>deny</c> or <c>manage</c>.</summary>
    public string Parent { get; init; } = "";

    /// <summary>Null if the caller's cached policy is current.</summary>
    public LegacyPolicy? Policy { get; init; }

    /// <summary>How long the reply may be cached.</summary>
    [Field("TTL")]
    public TimeSpan Ttl { get; init; }
}

/// <summary>A legacy policy, in which every rule matches by prefix. The <c>…Prefixes</c> fields are always nil.</summary>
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

/// <summary>An agent rule or a session rule.</summary>
[ConsulStruct("acl.AgentRule")]
public sealed record LegacyAgentRule(string Node, string Policy);

/// <summary>A key rule or a prepared query rule.</summary>
[ConsulStruct("acl.KeyRule")]
public sealed record LegacyKeyRule(string Prefix, string Policy);

[ConsulStruct("acl.NodeRule")]
public sealed record LegacyNodeRule(string Name, string Policy);

[ConsulStruct("acl.EventRule")]
public sealed record LegacyEventRule(string Event, string Policy);

[ConsulStruct("acl.ServiceRule")]
public sealed record LegacyServiceRule(string Name, string Policy, string Intentions);
