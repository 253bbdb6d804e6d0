using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>Creates the built-in policy <c>builtin/global-read-only</c>. To older servers it is an ordinary policy.</summary>
internal static class ReadOnlyPolicy
{
    public const string Name = "builtin/global-read-only";

    /// <summary>Creates the policy unless it exists. Returns an error message, or null.</summary>
    public static async ValueTask<string?> EnsureAsync(AclContext acl)
    {
        if (acl.State.AclPolicy(AclPolicy.GlobalReadOnlyId, null).Value is not null) return null;
        var policy = new AclPolicy
        {
            Id = AclPolicy.GlobalReadOnlyId,
            Name = Name,
            Description = "A built-in policy that grants read-only access to all Consul features",
            Rules = AclPolicy.GlobalManagementRules.Replace("write", "read", StringComparison.Ordinal),
        };
        policy = policy with { Hash = AclHash.Compute(policy) };
        return await acl.ApplyAsync(new AclPolicySetRequest([policy])) is { } error
            ? $"failed to create {Name} policy: {error}" : null;
    }

    /// <summary>Creates the policy in the primary datacenter if a link refers to it. Returns an error message, or null.</summary>
    public static ValueTask<string?> EnsureIfLinkedAsync(AclContext acl, IReadOnlyList<AclLink>? links) =>
        acl.Routing.IsPrimary && links?.Any(IsTarget) == true ? EnsureAsync(acl) : default;

    private static bool IsTarget(AclLink link) =>
        link.Id.Length > 0 ? link.Id == AclPolicy.GlobalReadOnlyId : link.Name.Equals(Name, StringComparison.OrdinalIgnoreCase);
}
