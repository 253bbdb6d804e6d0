using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary>Collects the rules of a token's policies, roles and identities, as the servers do when they resolve the token.</summary>
/// <param name="datacenter">The datacenter to evaluate in. Policies can be restricted to other datacenters.</param>
internal sealed class TokenRuleSources(ConsulClient client, string datacenter)
{
    private readonly List<RuleSource> _found = [];
    private readonly HashSet<string> _seen = new(StringComparer.Ordinal);

    public IReadOnlyList<RuleSource> Found => _found;

    /// <summary>The token's policies and identities that do not apply in this datacenter.</summary>
    public List<string> Ignored { get; } = [];

    /// <returns>An error message if a policy or role could not be read, otherwise null.</returns>
    public async Task<string?> AddAsync(AclToken token)
    {
        AddIdentities(token.ServiceIdentities, token.NodeIdentities, "");
        AddTemplatedPolicies(token.TemplatedPolicies, "");
        foreach (AclLink link in token.Policies ?? [])
            if (await AddPolicyAsync(link, "") is { } unread) return unread;
        foreach (AclLink link in token.Roles ?? [])
            if (await AddRoleAsync(link) is { } unread) return unread;
        if (_seen.Count > 0 || token.Rules.Length == 0) return null;
        return Add("the token's own rules", new AclPolicy { Rules = token.Rules, Syntax = AccessRules.OldSyntax });
    }

    private async Task<string?> AddRoleAsync(AclLink link)
    {
        Reply reply = await client.GetAsync($"/v1/acl/role/{link.Id}");
        if (reply.Status == 404) return null;
        if (!reply.TryRead(static root => AclText.Read(root, RecordInput.AclRole), out AclRole? role, out string error))
            return $"Error reading role \"{link.Id}\": {error}";
        string by = $", by role {role.Name}";
        AddIdentities(role.ServiceIdentities, role.NodeIdentities, by);
        AddTemplatedPolicies(role.TemplatedPolicies, by);
        foreach (AclLink policy in role.Policies ?? [])
            if (await AddPolicyAsync(policy, by) is { } unread) return unread;
        return null;
    }

    private async Task<string?> AddPolicyAsync(AclLink link, string by)
    {
        if (!_seen.Add(link.Id)) return null;
        Reply reply = await client.GetAsync($"/v1/acl/policy/{link.Id}");
        if (!reply.TryRead(static root => AclText.Read(root, RecordInput.AclPolicy), out AclPolicy? policy, out string error))
            return $"Error reading policy \"{link.Id}\": {error}";
        string origin = $"policy {policy.Name} ({policy.Id}){by}";
        if (IdentityRules.IsGoodIn(policy.Datacenters, datacenter)) return Add(origin, policy);
        Ignored.Add($"{origin}: valid in {string.Join(", ", policy.Datacenters!)} only");
        return null;
    }

    private void AddIdentities(IReadOnlyList<AclServiceIdentity>? services, IReadOnlyList<AclNodeIdentity>? nodes, string by)
    {
        foreach (AclServiceIdentity service in services ?? [])
        {
            string origin = $"service identity {service.ServiceName}{by}";
            if (!_seen.Add(origin)) continue;
            if (IdentityRules.IsGoodIn(service.Datacenters, datacenter))
                _found.Add(new RuleSource(origin, IdentityRules.ForService(service.ServiceName)));
            else Ignored.Add($"{origin}: valid in {string.Join(", ", service.Datacenters!)} only");
        }

        foreach (AclNodeIdentity node in nodes ?? [])
        {
            string origin = $"node identity {node.NodeName}{by}";
            if (!_seen.Add(origin)) continue;
            if (node.Datacenter == datacenter) _found.Add(new RuleSource(origin, IdentityRules.ForNode(node.NodeName)));
            else Ignored.Add($"{origin}: valid in {node.Datacenter} only");
        }
    }

    private void AddTemplatedPolicies(IReadOnlyList<AclTemplatedPolicy>? policies, string by)
    {
        foreach (AclTemplatedPolicy policy in policies ?? [])
        {
            string origin = $"templated policy {policy.TemplateName} {policy.Variable}".TrimEnd() + by;
            if (!_seen.Add(origin)) continue;
            if (TemplatedRules.Expand(policy) is not { } rules) Ignored.Add($"{origin}: the template is unknown");
            else if (IdentityRules.IsGoodIn(policy.Datacenters, datacenter)) _found.Add(new RuleSource(origin, rules));
            else Ignored.Add($"{origin}: valid in {string.Join(", ", policy.Datacenters!)} only");
        }
    }

    private string? Add(string origin, AclPolicy policy)
    {
        if (!AccessRules.TryParse(policy.Rules, policy.Syntax, out AccessRules rules, out string error))
            return $"The rules of {origin} cannot be read: {error}";
        _found.Add(new RuleSource(origin, PolicyCompiler.AddImpliedRules(policy, rules)));
        return null;
    }
}
