using System.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Acl;

/// <summary>The synthetic rules of templated policies.</summary>
internal static class TemplatedRules
{
    /// <summary>Consul's ID of a synthetic policy is its rules in hex, followed by the FNV-128 hash of no input.</summary>
    private const string IdSuffix = "6c62272e07bb014262b821756295c58d";

    private static readonly Dictionary<string, AccessRules> s_parsed =
        AclTemplate.All.ToDictionary(static template => template.Name, Parse, StringComparer.Ordinal);

    /// <summary>Returns the rules of all templated policies that are valid in a datacenter.</summary>
    public static IEnumerable<AccessRules> Expand(IReadOnlyList<AclTemplatedPolicy>? policies, string datacenter) =>
        (policies ?? []).Where(policy => IdentityRules.IsGoodIn(policy.Datacenters, datacenter)).Select(Expand).OfType<AccessRules>();

    /// <summary>
    /// Returns the rules, or null for an unknown template from a snapshot. The variable is substituted after parsing, so it cannot add
    /// rules.
    /// </summary>
    public static AccessRules? Expand(AclTemplatedPolicy policy) => s_parsed.TryGetValue(policy.TemplateName, out AccessRules? rules)
        ? rules with { Named = [.. rules.Named.Select(rule => rule with { Name = Substitute(rule.Name, policy) })] } : null;

    /// <summary>Returns the equivalent policy for display, or null for an unknown template.</summary>
    public static AclPolicy? ToPolicy(AclTemplatedPolicy templated)
    {
        if (AclTemplate.Find(templated.TemplateName) is not { } template) return null;
        string rules = Substitute(template.Rules, templated);
        string id = Convert.ToHexStringLower(Encoding.UTF8.GetBytes(rules)) + IdSuffix;
        var policy = new AclPolicy
        {
            Id = id,
            Name = "synthetic-policy-" + id,
            Description = "synthetic policy generated from templated policy: " + template.Name,
            Rules = rules,
            Datacenters = templated.Datacenters,
        };
        return policy with { Hash = AclHash.Compute(policy) };
    }

    private static string Substitute(string text, AclTemplatedPolicy policy) =>
        text.Replace(AclTemplate.Placeholder, policy.Variable, StringComparison.Ordinal);

    private static AccessRules Parse(AclTemplate template) => AccessRules.TryParse(template.Rules, out AccessRules rules, out string error)
        ? rules : throw new InvalidOperationException($"the template {template.Name} is invalid: {error}");
}
