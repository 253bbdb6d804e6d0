using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Acl;

/// <summary>Validates and normalizes templated policies.</summary>
internal static class TemplatedPolicyRules
{
    /// <summary>Returns the error for the first invalid item, or null.</summary>
    public static string? CheckAll(IReadOnlyList<AclTemplatedPolicy>? policies) =>
        policies?.Select(Check).FirstOrDefault(static error => error is not null) is { } first
            ? "Invalid TemplatedPolicies: " + first : null;

    /// <summary>Returns an error message, or null if the templated policy is valid.</summary>
    public static string? Check(AclTemplatedPolicy policy)
    {
        if (AclTemplate.Find(policy.TemplateName) is not { } template)
        {
            return $"unknown TemplateName {GoText.Quote(policy.TemplateName)}; "
                + $"use one of {string.Join(", ", AclTemplate.All.Select(static known => known.Name))}";
        }

        if (policy.Variable.Length == 0) return template.HasVariable ? $"{template.Name} requires the variable Name" : null;
        return AclNames.IsIdentityName(policy.Variable)
            ? null
            : $"the variable Name of {template.Name} may contain only lowercase letters, digits, '-' and '_', "
                + "and must start and end with a letter or digit";
    }

    /// <summary>Fills in the template IDs of valid items, and merges equal items into one for the union of their datacenters.</summary>
    public static IReadOnlyList<AclTemplatedPolicy>? Normalize(IReadOnlyList<AclTemplatedPolicy>? policies) => policies is { Count: > 0 }
        ? [.. policies.GroupBy(static policy => (policy.TemplateName, policy.Variable)).Select(static same => Merge([.. same]))] : null;

    private static AclTemplatedPolicy Merge(AclTemplatedPolicy[] same)
    {
        AclTemplatedPolicy first = same[0];
        return AclTemplatedPolicy.Create(first.TemplateName, first.Variable) with
        {
            TemplateId = first.TemplateId.Length > 0 ? first.TemplateId : AclTemplate.Find(first.TemplateName)!.Id,
            Datacenters = Array.Exists(same, static policy => policy.Datacenters is not { Count: > 0 })
                ? null : [.. same.SelectMany(static policy => policy.Datacenters!).Distinct()],
        };
    }
}
