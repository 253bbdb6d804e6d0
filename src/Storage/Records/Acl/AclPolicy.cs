namespace Consul.Fast.Storage.Records;

/// <summary>A named set of ACL rules. Immutable.</summary>
[ConsulStruct("ACLPolicy")]
public sealed record AclPolicy : ILeveled
{
    /// <summary>
    /// The ID of the global-management policy, which allows everything. It always exists, and only its name and description can be changed.
    /// </summary>
    public const string GlobalManagementId = "00000000-0000-0000-0000-000000000001";

    /// <summary>The ID of the built-in policy that allows all reads. Only its name and description can be changed.</summary>
    public const string GlobalReadOnlyId = "00000000-0000-0000-0000-000000000002";

    /// <summary>
    /// The rules of the global-management policy. Servers reject any other rules for it, so this text must match theirs byte for byte.
    /// </summary>
    public const string GlobalManagementRules =
        """

        acl = "write"
        agent_prefix "" {
        	policy = "write"
        }
        event_prefix "" {
        	policy = "write"
        }
        key_prefix "" {
        	policy = "write"
        }
        keyring = "write"
        node_prefix "" {
        	policy = "write"
        }
        operator = "write"
        query_prefix "" {
        	policy = "write"
        }
        service_prefix "" {
        	policy = "write"
        	intentions = "write"
        }
        session_prefix "" {
        	policy = "write"
        }
        """;

    [Field("ID")]
    public string Id { get; init; } = "";

    /// <summary>Unique (case-insensitive).</summary>
    public string Name { get; init; } = "";

    public string Description { get; init; } = "";

    public string Rules { get; init; } = "";

    /// <summary>0 for the current rule syntax, 1 for the legacy syntax.</summary>
    [Field(NotInJson = true)]
    public int Syntax { get; init; }

    /// <summary>The datacenters in which the policy applies; empty for all.</summary>
    [Field(OmitEmpty = true)]
    public IReadOnlyList<string>? Datacenters { get; init; }

    public byte[]? Hash { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    /// <summary>The read-only policy is exempt: its operator rule grants the same as any mesh or peering rule that it has.</summary>
    public StateFeature? RequiredFeature => Id != GlobalReadOnlyId && MeshRuleScanner.Restricts(Rules)
        ? new StateFeature(1, "mesh and peering rules that grant less than write") { IsStoredByOlderServers = true } : null;
}

/// <summary>A named set of policies and identities. Immutable.</summary>
[ConsulStruct("ACLRole")]
public sealed record AclRole
{
    [Field("ID")]
    public string Id { get; init; } = "";

    /// <summary>Unique (case-insensitive).</summary>
    public string Name { get; init; } = "";

    public string Description { get; init; } = "";

    [Field(OmitEmpty = true)]
    public IReadOnlyList<AclLink>? Policies { get; init; }

    [Field(OmitEmpty = true)]
    public IReadOnlyList<AclServiceIdentity>? ServiceIdentities { get; init; }

    [Field(OmitEmpty = true)]
    public IReadOnlyList<AclNodeIdentity>? NodeIdentities { get; init; }

    [Field(OmitEmpty = true, Level = 1, Feature = AclTemplatedPolicy.Feature)]
    public IReadOnlyList<AclTemplatedPolicy>? TemplatedPolicies { get; init; }

    public byte[]? Hash { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }
}
