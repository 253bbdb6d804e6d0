using Consul.Fast.Daemon.Filter;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Login;

/// <summary>What a login may do: what all rules of its method give that select it.</summary>
/// <remarks>Each is null when there is nothing of its kind.</remarks>
internal sealed record LoginBindings(
    IReadOnlyList<AclLink>? Roles, IReadOnlyList<AclServiceIdentity>? Services, IReadOnlyList<AclNodeIdentity>? Nodes)
{
    public bool AreNone => Roles is null && Services is null && Nodes is null;

    /// <param name="datacenter">Where nodes are that rules name.</param>
    /// <returns>Null with the text of the fault.</returns>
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

    /// <summary>A selector that does not fit the method, because that has changed, selects nobody.</summary>
    /// <param name="error">Empty unless the selector timed out.</param>
    private static bool Selects(string selector, LoginTerms terms, LoginIdentity identity, out string error)
    {
        error = "";
        return FilterExpression.TryCompileSelector(selector, terms.Selectors, out Predicate<LoginIdentity>? test, out _)
            && (test is null || FilterRunner.Test(test, identity, out error));
    }
}
