using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Login;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Login;

/// <summary>The roles, policies and identities granted to a login by all matching binding rules of its auth method.</summary>
internal sealed class LoginBindings
{
    public List<AclLink> Roles { get; } = [];

    public List<AclLink> Policies { get; } = [];

    public List<AclServiceIdentity> Services { get; } = [];

    public List<AclNodeIdentity> Nodes { get; } = [];

    public List<AclTemplatedPolicy> TemplatedPolicies { get; } = [];

    public bool AreNone => Roles.Count + Policies.Count + Services.Count + Nodes.Count + TemplatedPolicies.Count == 0;

    /// <param name="datacenter">The datacenter for node identities.</param>
    /// <returns>The bindings, or null with the error message set.</returns>
    public static LoginBindings? Create(
        ClusterState state, AclAuthMethod method, LoginIdentity identity, string datacenter, out string error)
    {
        var bindings = new LoginBindings();
        if (LoginMethods.GetTerms(method, out error) is not { } terms) return null;
        foreach (AclBindingRule rule in state.AclBindingRules(method.Name, null).Value)
        {
            if (Selects(rule.Selector, terms, identity, out error)) error = bindings.Add(state, rule, identity, datacenter) ?? "";
            if (error.Length > 0) return null;
        }

        return bindings;
    }

    /// <summary>Adds what a rule binds. A missing role or policy binds nothing. Returns an error message, or null.</summary>
    private string? Add(ClusterState state, AclBindingRule rule, LoginIdentity identity, string datacenter)
    {
        if (BindingName.Compute(rule.BindName, identity.Variables, out string error) is not { } name)
            return $"cannot compute {GoText.Quote(rule.BindType)} bind name for bind target: {error}";
        if (!BindingName.IsValid(rule.BindType, name))
            return $"computed {GoText.Quote(rule.BindType)} bind name for bind target is invalid: {GoText.Quote(name)}";
        switch (rule.BindType)
        {
            case BindingName.Service:
                Services.Add(new AclServiceIdentity(name));
                break;
            case BindingName.Node:
                Nodes.Add(new AclNodeIdentity(name, datacenter));
                break;
            case BindingName.Role when state.AclRoleByName(name, null).Value is { } role:
                Roles.Add(new AclLink(role.Id));
                break;
            case AclBindingRule.PolicyType when state.AclPolicyByName(name, null).Value is { } policy:
                Policies.Add(new AclLink(policy.Id));
                break;
            case AclBindingRule.TemplatedPolicyType:
                if (BindingName.ComputeTemplatedPolicy(rule, name, identity.Variables, out error) is not { } templated)
                    return $"cannot compute the templated policy for bind target: {error}";
                TemplatedPolicies.Add(templated);
                break;
        }

        return null;
    }

    /// <summary>
    /// Returns whether the selector matches the identity. A selector that became invalid because the auth method changed never matches.
    /// </summary>
    /// <param name="error">Empty unless the selector timed out.</param>
    private static bool Selects(string selector, LoginTerms terms, LoginIdentity identity, out string error)
    {
        error = "";
        return FilterExpression.TryCompileSelector(selector, terms.Selectors, out Predicate<LoginIdentity>? test, out _)
            && (test is null || FilterRunner.Test(test, identity, out error));
    }
}
