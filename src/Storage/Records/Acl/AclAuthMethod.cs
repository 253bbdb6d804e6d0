namespace Consul.Fast.Storage.Records;

/// <summary>An external identity provider that is trusted for logins. Immutable.</summary>
[ConsulStruct("ACLAuthMethod")]
public sealed record AclAuthMethod : ILeveled
{
    public const string AwsIamType = "aws-iam";

    /// <summary>Consul before 1.12 stores these methods, but fails their logins.</summary>
    public static readonly StateFeature AwsIamFeature = new(1, "auth methods of the type aws-iam") { IsStoredByOlderServers = true };

    /// <summary>The locality of tokens that are valid in all datacenters.</summary>
    public const string Global = "global";

    /// <summary>The lifetime of tokens created by a login; 0 for no expiration.</summary>
    [Field("MaxTokenTTL", OmitEmpty = true, DurationText = true)]
    public long MaxTokenTtlNs { get; init; }

    /// <summary>Unique (case-insensitive).</summary>
    public string Name { get; init; } = "";

    /// <summary><c>aws-iam</c>, <c>jwt</c> or <c>kubernetes</c>.</summary>
    public string Type { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string DisplayName { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string Description { get; init; } = "";

    /// <summary><see cref="Global"/>, or any other value for tokens that are valid only in this datacenter.</summary>
    [Field(OmitEmpty = true)]
    public string TokenLocality { get; init; } = "";

    public FreeMap? Config { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    StateFeature? ILeveled.RequiredFeature => Type == AwsIamType ? AwsIamFeature : null;
}

/// <summary>The role, identity or policy that a login gets when it matches a selector. Immutable.</summary>
[ConsulStruct("ACLBindingRule")]
public sealed record AclBindingRule : ILeveled
{
    public const string PolicyType = "policy";

    public const string TemplatedPolicyType = "templated-policy";

    [Field("ID")]
    public string Id { get; init; } = "";

    public string Description { get; init; } = "";

    /// <summary>The auth method's name (case-insensitive).</summary>
    public string AuthMethod { get; init; } = "";

    public string Selector { get; init; } = "";

    /// <summary><c>service</c>, <c>node</c>, <c>role</c>, <c>policy</c> or <c>templated-policy</c>.</summary>
    public string BindType { get; init; } = "";

    /// <summary>A template that can interpolate attributes of the login.</summary>
    public string BindName { get; init; } = "";

    /// <summary>The variables of a templated policy, which can interpolate attributes of the login.</summary>
    [Field(OmitEmpty = true, Level = 1, Feature = AclTemplatedPolicy.Feature)]
    public AclTemplateVariables? BindVars { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    public StateFeature? RequiredFeature =>
        BindType is PolicyType or TemplatedPolicyType ? new StateFeature(1, $"binding rules of the type {BindType}") : null;
}
