using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State.Downgrade;

/// <summary>
/// Rewrites a policy whose <c>mesh</c> or <c>peering</c> rule restricts. At level 0 the <c>operator</c> rule decides instead, and another
/// policy of the same token may grant it, so only <c>deny</c> is safe. Removing the policy would also remove its other deny rules.
/// </summary>
internal static class PolicyDowngrade
{
    public static AclPolicy DenyOperator(AclPolicy policy)
    {
        string rules = MeshRuleScanner.ReplaceWithOperatorDeny(policy.Rules).TrimEnd();
        // The last of several operator rules takes effect.
        bool isJson = rules.TrimStart().StartsWith('{') && rules.EndsWith('}');
        policy = policy with { Rules = isJson ? rules[..^1] + ",\"operator\":\"deny\"}" : rules + "\noperator = \"deny\"\n" };
        return policy with { Hash = AclHash.Compute(policy) };
    }
}
