using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>
/// Returns a token's permissions to clients in the legacy ACL format. Clients use this RPC just after startup, until they have detected
/// which ACL mode their servers support. Thread safe.
/// </summary>
internal sealed class LegacyPolicyService(AclContext acl)
{
    public void AddTo(MethodTable table) => table.Serve(LegacyAclMethods.GetPolicy, GetPolicyAsync);

    private async ValueTask<RpcResult<LegacyPolicyResponse>> GetPolicyAsync(LegacyPolicyRequest request)
    {
        if (!acl.Routing.IsPrimary) return RpcResult<LegacyPolicyResponse>.Fail(AccessErrors.Disabled);
        ResolvedToken bearer = await acl.Server.Tokens.ResolveAsync(request.Acl);
        if (bearer.Error is { } unknown) return RpcResult<LegacyPolicyResponse>.Fail(unknown);
        AccessRules[] rules = bearer.Token is { } token ? GetRules(acl.State, token) : [];
        if (rules.Length == 0) return RpcResult<LegacyPolicyResponse>.Fail(AccessErrors.NotFound);
        string parent = bearer.Token!.Type == AclToken.Management ? "manage" : bearer.Authorizer.AllowsByDefault ? "allow" : "deny";
        LegacyPolicy policy = Merge(rules);
        string id = Convert.ToHexStringLower(AclHash.Compute(policy, LegacyPolicyCodec.Write));
        string tag = $"{parent}:{id}";
        var response = new LegacyPolicyResponse { ETag = tag, Ttl = acl.Server.Config.Acl.TokenTtl };
        return request.ETag == tag ? response : response with { Parent = parent, Policy = policy with { Id = id } };
    }

    /// <summary>
    /// Returns the rules of the token's policies, roles and identities. Falls back to the token's embedded rules if there are none.
    /// </summary>
    private AccessRules[] GetRules(ClusterState state, AclToken token)
    {
        string here = acl.Routing.Datacenter;
        AclRole[] roles = [.. (token.Roles ?? []).Select(link => state.AclRole(link.Id, null).Value).OfType<AclRole>()];
        IEnumerable<string> ids = (token.Policies ?? []).Concat(roles.SelectMany(static role => role.Policies ?? []))
            .Select(static link => link.Id).Distinct();
        AccessRules[] all =
        [
            .. ids.Select(id => state.AclPolicy(id, null).Value).OfType<AclPolicy>()
                .Where(policy => IdentityRules.IsGoodIn(policy.Datacenters, here))
                .Select(static policy => Parse(policy.Rules, policy.Syntax)),
            .. IdentityRules.Expand(token.ServiceIdentities, token.NodeIdentities, here),
            .. roles.SelectMany(role => IdentityRules.Expand(role.ServiceIdentities, role.NodeIdentities, here)),
            .. TemplatedRules.Expand(token.TemplatedPolicies, here),
            .. roles.SelectMany(role => TemplatedRules.Expand(role.TemplatedPolicies, here)),
        ];
        return all.Length > 0 || token.Rules.Length == 0 ? all : [Parse(token.Rules, AccessRules.OldSyntax)];
    }

    private static AccessRules Parse(string text, int syntax) =>
        AccessRules.TryParse(text, syntax, out AccessRules rules, out _) ? rules : AccessRules.None;

    /// <summary>
    /// Merges rules into a legacy policy, exact-match rules first. All become prefix rules, the only kind that the legacy format supports.
    /// </summary>
    private static LegacyPolicy Merge(AccessRules[] rules)
    {
        ILookup<AccessResource, Merged> merged = rules.SelectMany(static each => each.Named)
            .GroupBy(static rule => (rule.Resource, rule.IsPrefix, rule.Name))
            .OrderBy(static same => same.Key.IsPrefix).ThenBy(static same => same.Key.Name, StringComparer.Ordinal)
            .ToLookup(static same => same.Key.Resource, static same => new Merged(
                same.Key.Name, Word(same.Max(static rule => rule.Level)), Word(same.Max(static rule => rule.Intentions))));
        return new LegacyPolicy
        {
            Acl = Word(rules.Max(static each => each.Acl)),
            Keyring = Word(rules.Max(static each => each.Keyring)),
            Operator = Word(rules.Max(static each => each.Operator)),
            Agents = [.. merged[AccessResource.Agent].Select(static rule => new LegacyAgentRule(rule.Name, rule.Level))],
            Keys = [.. merged[AccessResource.Key].Select(static rule => new LegacyKeyRule(rule.Name, rule.Level))],
            Nodes = [.. merged[AccessResource.Node].Select(static rule => new LegacyNodeRule(rule.Name, rule.Level))],
            Services =
            [
                .. merged[AccessResource.Service].Select(static rule => new LegacyServiceRule(rule.Name, rule.Level, rule.Intentions)),
            ],
            Sessions = [.. merged[AccessResource.Session].Select(static rule => new LegacyAgentRule(rule.Name, rule.Level))],
            Events = [.. merged[AccessResource.Event].Select(static rule => new LegacyEventRule(rule.Name, rule.Level))],
            PreparedQueries = [.. merged[AccessResource.Query].Select(static rule => new LegacyKeyRule(rule.Name, rule.Level))],
        };
    }

    private static string Word(AccessLevel level) => level == AccessLevel.None ? "" : level.ToString().ToLowerInvariant();

    private sealed record Merged(string Name, string Level, string Intentions);
}
