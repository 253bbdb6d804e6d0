namespace Consul.Fast.Storage.Records;

/// <summary>An ACL token: its secret grants what its policies, roles and identities allow. Immutable.</summary>
[ConsulStruct("ACLToken")]
public sealed record AclToken
{
    /// <summary>The accessor ID of the anonymous token.</summary>
    public const string AnonymousId = "00000000-0000-0000-0000-000000000002";

    /// <summary>The secret of the anonymous token, which is used for all requests without a token.</summary>
    public const string AnonymousSecret = "anonymous";

    public const string Management = "management";

    public const string Client = "client";

    /// <summary>Identifies the token without revealing its secret. Empty in legacy tokens until the leader upgrades them.</summary>
    [Field("AccessorID")]
    public string AccessorId { get; init; } = "";

    [Field("SecretID")]
    public string SecretId { get; init; } = "";

    public string Description { get; init; } = "";

    [Field(OmitEmpty = true)]
    public IReadOnlyList<AclLink>? Policies { get; init; }

    [Field(OmitEmpty = true)]
    public IReadOnlyList<AclLink>? Roles { get; init; }

    [Field(OmitEmpty = true)]
    public IReadOnlyList<AclServiceIdentity>? ServiceIdentities { get; init; }

    [Field(OmitEmpty = true)]
    public IReadOnlyList<AclNodeIdentity>? NodeIdentities { get; init; }

    [Field(OmitEmpty = true, Level = 1, Feature = AclTemplatedPolicy.Feature)]
    public IReadOnlyList<AclTemplatedPolicy>? TemplatedPolicies { get; init; }

    /// <summary><see cref="Management"/> or <see cref="Client"/> for legacy and legacy-compatible tokens; otherwise empty.</summary>
    [Field(NotInJson = true)]
    public string Type { get; init; } = "";

    /// <summary>The embedded rules of a legacy token.</summary>
    [Field(OmitEmpty = true)]
    public string Rules { get; init; } = "";

    /// <summary>The token is valid only in this datacenter.</summary>
    public bool Local { get; init; }

    /// <summary>The auth method whose login created the token.</summary>
    [Field(OmitEmpty = true)]
    public string AuthMethod { get; init; } = "";

    [Field(OmitEmpty = true)]
    public GoTime? ExpirationTime { get; init; }

    [Field("ExpirationTTL", OmitEmpty = true, DurationText = true)]
    public long ExpirationTtlNs { get; init; }

    public GoTime CreateTime { get; init; }

    /// <summary>The content hash, which replication uses to detect changes; null if unknown.</summary>
    public byte[]? Hash { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    public bool Expires => ExpirationTime is { IsZero: false };

    /// <summary>Returns whether the token has expired. An expired token is invalid even if it has not been deleted yet.</summary>
    public bool HasExpired(GoTime now) => Expires && ExpirationTime!.Value.IsBefore(now);

    /// <summary>Whether the token uses features that legacy tokens cannot express.</summary>
    public bool IsCurrent => HasLinks || Type.Length == 0 || Expires || ExpirationTtlNs != 0 || AuthMethod.Length > 0;

    /// <summary>Whether the token has policies, roles, identities or templated policies. If not, its legacy rules apply.</summary>
    public bool HasLinks => Policies is { Count: > 0 } || Roles is { Count: > 0 } || HasSyntheticPolicies;

    /// <summary>Whether the token has identities or templated policies.</summary>
    public bool HasSyntheticPolicies =>
        ServiceIdentities is { Count: > 0 } || NodeIdentities is { Count: > 0 } || TemplatedPolicies is { Count: > 0 };
}

/// <summary>A policy or role that a token or role refers to.</summary>
/// <param name="Name">The target's name at the time the link was last written.</param>
[ConsulStruct("ACLLink")]
public sealed record AclLink([property: Field("ID")] string Id, string Name = "");

/// <summary>Grants the permissions an instance of the service needs, in the listed datacenters or, if none are listed, in all.</summary>
[ConsulStruct("ACLServiceIdentity")]
public sealed record AclServiceIdentity(
    string ServiceName, [property: Field(OmitEmpty = true)] IReadOnlyList<string>? Datacenters = null);

/// <summary>Grants the permissions the node's agent needs.</summary>
[ConsulStruct("ACLNodeIdentity")]
public sealed record AclNodeIdentity(string NodeName, string Datacenter);

/// <summary>A token in the legacy ACL format, whose ID is the secret.</summary>
[ConsulStruct("ACL")]
public sealed record LegacyAcl
{
    [Field("ID")]
    public string Id { get; init; } = "";

    public string Name { get; init; } = "";

    public string Type { get; init; } = "";

    public string Rules { get; init; } = "";

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    /// <summary>Converts a token to the legacy format; returns null if it is not legacy-compatible.</summary>
    public static LegacyAcl? From(AclToken token)
    {
        ArgumentNullException.ThrowIfNull(token);
        return token.Type.Length == 0 ? null : new LegacyAcl
        {
            Id = token.SecretId,
            Name = token.Description,
            Type = token.Type,
            Rules = token.Rules,
            CreateIndex = token.CreateIndex,
            ModifyIndex = token.ModifyIndex,
        };
    }
}
