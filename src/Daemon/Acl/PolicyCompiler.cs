using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Acl;

/// <summary>
/// Compiles a token's permissions from its policies, roles and identities or, for a legacy token, its embedded rules. Each version of a
/// policy is parsed once. Thread safe.
/// </summary>
/// <param name="datacenter">The local datacenter. Policies and identities that are not valid in it are ignored.</param>
/// <param name="node">The local agent's node name.</param>
internal sealed class PolicyCompiler(string datacenter, string node, Authorizer fallback)
{
    /// <summary>
    /// Maximum number of cached parsed policies. At the limit the cache is cleared, and policies in use are parsed again.
    /// </summary>
    private const int ParsedMax = 512;

    private static readonly ConcurrentDictionary<AclPolicy, Parsed> s_parsed = new(ReferenceEqualityComparer.Instance);

    /// <summary>The authorizer that applies when no rule matches.</summary>
    public Authorizer Fallback => fallback;

    /// <summary>The agent master token, which grants access to this agent without contacting the servers.</summary>
    public ResolvedToken Master { get; } = new()
    {
        AccessorId = $"agent-master:{node}",
        Authorizer = Authorizer.Create(
            [
                new AccessRules
                {
                    Named =
                    [
                        new(AccessResource.Agent, IsPrefix: false, node, AccessLevel.Write),
                        new(AccessResource.Node, IsPrefix: true, "", AccessLevel.Read),
                    ],
                },
            ],
            Authorizer.DenyAll),
    };

    /// <summary>Returns whether the secret is the agent master token, using a constant-time comparison.</summary>
    public static bool IsMaster(string secret, string master) => master.Length > 0 && CryptographicOperations.FixedTimeEquals(
        MemoryMarshal.AsBytes(secret.AsSpan()), MemoryMarshal.AsBytes(master.AsSpan()));

    /// <param name="roles">The existing roles that the token links to.</param>
    /// <param name="policies">The existing policies that the token and its roles link to, without duplicates.</param>
    /// <param name="getIndex">Returns the <see cref="ResolvedToken.PermissionsIndex"/> for a version of the token's permissions.</param>
    public ResolvedToken Resolve(
        AclToken token, IReadOnlyList<AclRole> roles, IReadOnlyList<AclPolicy> policies, Func<string, ulong> getIndex)
    {
        string version = FormatPermissionsVersion(token, roles, policies);
        var all = new List<AccessRules>();
        if (!token.HasLinks)
        {
            if (OldRules(token) is not { } old) return CreateResult(fallback);
            policies = [old];
        }

        foreach (AclPolicy policy in policies)
        {
            if (!IdentityRules.IsGoodIn(policy.Datacenters, datacenter)) continue;
            if (s_parsed.Count >= ParsedMax) s_parsed.Clear();
            Parsed parsed = s_parsed.GetOrAdd(policy, static each => new Parsed(each));
            if (parsed.Error.Length > 0) return ResolvedToken.Fail(parsed.Error);
            all.Add(AddImpliedRules(policy, parsed.Rules));
        }

        all.AddRange(IdentityRules.Expand(token.ServiceIdentities, token.NodeIdentities, datacenter));
        all.AddRange(TemplatedRules.Expand(token.TemplatedPolicies, datacenter));
        foreach (AclRole role in roles)
        {
            all.AddRange(IdentityRules.Expand(role.ServiceIdentities, role.NodeIdentities, datacenter));
            all.AddRange(TemplatedRules.Expand(role.TemplatedPolicies, datacenter));
        }

        return CreateResult(Authorizer.Create(all, fallback));

        ResolvedToken CreateResult(Authorizer authorizer) => new()
        {
            Token = token,
            AccessorId = token.AccessorId,
            Authorizer = authorizer,
            PermissionsVersion = version,
            PermissionsIndex = getIndex(version),
        };
    }

    /// <summary>
    /// Adds the mesh and peering rules that the text of global-management lacks, so that another policy's read rule does not restrict it.
    /// </summary>
    public static AccessRules AddImpliedRules(AclPolicy policy, AccessRules rules) =>
        policy.Id == AclPolicy.GlobalManagementId ? rules with { Mesh = AccessLevel.Write, Peering = AccessLevel.Write } : rules;

    private static AclPolicy? OldRules(AclToken token)
    {
        if (token.Type == AclToken.Management) return new AclPolicy { Rules = AclPolicy.GlobalManagementRules };
        return token.Rules.Length == 0 ? null : new AclPolicy { Rules = token.Rules, Syntax = AccessRules.OldSyntax };
    }

    private static string FormatPermissionsVersion(AclToken token, IReadOnlyList<AclRole> roles, IReadOnlyList<AclPolicy> policies)
    {
        IEnumerable<string> linked = roles.Select(static role => $"{role.Id}@{role.ModifyIndex}")
            .Concat(policies.Select(static policy => $"{policy.Id}@{policy.ModifyIndex}"));
        return string.Join(' ', linked.Order(StringComparer.Ordinal).Prepend($"{token.AccessorId}@{token.ModifyIndex}"));
    }

    private sealed class Parsed
    {
        public Parsed(AclPolicy policy)
        {
            AccessRules.TryParse(policy.Rules, policy.Syntax, out AccessRules rules, out string error);
            (Rules, Error) = (rules, error);
        }

        public AccessRules Rules { get; }

        public string Error { get; }
    }
}
