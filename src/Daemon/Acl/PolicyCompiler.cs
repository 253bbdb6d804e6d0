using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Acl;

/// <summary>
/// What tokens grant: the rules of their policies and roles, of their identities, and for tokens of the old system their own. Rules are
/// read once for each version of a policy. Thread safe.
/// </summary>
/// <param name="datacenter">Where it is decided: what is not good there does not count.</param>
/// <param name="node">The agent that decides.</param>
internal sealed class PolicyCompiler(string datacenter, string node, Authorizer fallback)
{
    /// <summary>Rules kept at once; beyond it all are forgotten, and those in use are read again.</summary>
    private const int ParsedMax = 512;

    private static readonly ConcurrentDictionary<AclPolicy, Parsed> s_parsed = new(ReferenceEqualityComparer.Instance);

    /// <summary>Where no rule matches.</summary>
    public Authorizer Fallback => fallback;

    /// <summary>Who opens this agent without the servers.</summary>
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

    /// <summary>Whether the secret is that of the agent master token, in a time that tells nothing about it.</summary>
    public static bool IsMaster(string secret, string master) => master.Length > 0 && CryptographicOperations.FixedTimeEquals(
        MemoryMarshal.AsBytes(secret.AsSpan()), MemoryMarshal.AsBytes(master.AsSpan()));

    /// <param name="roles">Those that the token links and that exist.</param>
    /// <param name="policies">Those that the token and its roles link and that exist, each once.</param>
    public ResolvedToken Resolve(AclToken token, IReadOnlyList<AclRole> roles, IReadOnlyList<AclPolicy> policies)
    {
        string version = FormatPermissionsVersion(token, roles, policies);
        var all = new List<AccessRules>();
        if (!HasLinks(token))
        {
            if (OldRules(token) is not { } old) return Result(token, fallback, version);
            policies = [old];
        }

        foreach (AclPolicy policy in policies)
        {
            if (!IdentityRules.IsGoodIn(policy.Datacenters, datacenter)) continue;
            if (s_parsed.Count >= ParsedMax) s_parsed.Clear();
            Parsed parsed = s_parsed.GetOrAdd(policy, static each => new Parsed(each));
            if (parsed.Error.Length > 0) return ResolvedToken.Fail(parsed.Error);
            all.Add(parsed.Rules);
        }

        all.AddRange(IdentityRules.Of(token.ServiceIdentities, token.NodeIdentities, datacenter));
        foreach (AclRole role in roles) all.AddRange(IdentityRules.Of(role.ServiceIdentities, role.NodeIdentities, datacenter));
        return Result(token, Authorizer.Create(all, fallback), version);
    }

    /// <summary>Whether the token grants anything in the manner of today; otherwise its own rules count.</summary>
    private static bool HasLinks(AclToken token) => token.Policies is { Count: > 0 } || token.Roles is { Count: > 0 }
        || token.ServiceIdentities is { Count: > 0 } || token.NodeIdentities is { Count: > 0 };

    private static AclPolicy? OldRules(AclToken token)
    {
        if (token.Type == AclToken.Management) return new AclPolicy { Rules = AclPolicy.GlobalManagementRules };
        return token.Rules.Length == 0 ? null : new AclPolicy { Rules = token.Rules, Syntax = AccessRules.OldSyntax };
    }

    private static ResolvedToken Result(AclToken token, Authorizer authorizer, string version) =>
        new() { Token = token, AccessorId = token.AccessorId, Authorizer = authorizer, PermissionsVersion = version };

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
