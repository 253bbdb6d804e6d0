using Consul.Fast.Daemon.Filter;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Login;

/// <summary>The roles and identities granted to a login by all matching binding rules of its auth method.</summary>
/// <remarks>Empty lists are represented as null.</remarks>
internal sealed record LoginBindings(
    IReadOnlyList<AclLink>? Roles, IReadOnlyList<AclServiceIdentity>? Services, IReadOnlyList<AclNodeIdentity>? Nodes)
{
    public bool AreNone => Roles is null && Services is null && Nodes is null;

    /// <param name="datacenter">The datacenter for node identities.</param>
    /// <returns>The bindings, or null with the error message set.</returns>
    public static LoginBindings? Of(ClusterState state, AclAuthMethod method, LoginIdentity identity, string datacenter, out string error)
    {
        var roles = new List<AclLink>();
        var services = new List<AclServiceIdentity>();
        var nodes = new List<AclNodeIdentity>();
        if (LoginMethods.TermsOf(method, out error) is not { } terms) return null;
        foreach (AclBindingRule rule in state.AclBindingRules(method.Name, null).Value)
        {
            bool isSelected = Selects(rule.Selector, terms, identity, out error);
            if (error.Length > 0) return null;
            if (!isSelected) continue;
            if (BindingName.Compute(rule.BindName, identity.Variables, out error) is not { } name)
            {
                error = $"cannot compute {GoText.Quote(rule.BindType)} bind name for bind target: {error}";
                return null;
            }

            if (!BindingName.IsValid(rule.BindType, name))
            {
                error = $"computed {GoText.Quote(rule.BindType)} bind name for bind target is invalid: {GoText.Quote(name)}";
                return null;
            }

            if (rule.BindType == BindingName.Service) services.Add(new AclServiceIdentity(name));
            else if (rule.BindType == BindingName.Node) nodes.Add(new AclNodeIdentity(name, datacenter));
            else if (state.AclRoleByName(name, null).Value is { } role) roles.Add(new AclLink(role.Id));
        }

        return new LoginBindings(
            roles.Count > 0 ? roles : null, services.Count > 0 ? services : null, nodes.Count > 0 ? nodes : null);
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
