using System.Runtime.InteropServices;
using System.Text;

namespace Consul.Fast.Daemon.Acl;

/// <summary>Merges the rules of several policies. Never modifies the policies, which other tokens share.</summary>
internal sealed class RuleMerger
{
    /// <summary>The resources with string names. Includes intentions, which are derived from the service rules.</summary>
    public static readonly IReadOnlyList<AccessResource> NamedByText =
    [
        AccessResource.Agent, AccessResource.Event, AccessResource.Node, AccessResource.Query, AccessResource.Service,
        AccessResource.Intention, AccessResource.Session,
    ];

    private readonly Dictionary<(AccessResource Resource, string Name), Levels> _named = [];

    /// <summary>Shares name arrays between tables, because services and intentions have the same names.</summary>
    private readonly Dictionary<string, char[]> _names = new(StringComparer.Ordinal);

    public AccessLevel Acl { get; private set; }

    public AccessLevel Keyring { get; private set; }

    public AccessLevel Operator { get; private set; }

    public AccessLevel Mesh { get; private set; }

    public AccessLevel Peering { get; private set; }

    public bool IsEmpty => _named.Count == 0 && Acl == AccessLevel.None && Keyring == AccessLevel.None && Operator == AccessLevel.None
        && Mesh == AccessLevel.None && Peering == AccessLevel.None;

    public void Add(AccessRules rules)
    {
        Acl = AccessLevels.Stronger(Acl, rules.Acl);
        Keyring = AccessLevels.Stronger(Keyring, rules.Keyring);
        Operator = AccessLevels.Stronger(Operator, rules.Operator);
        Mesh = AccessLevels.Stronger(Mesh, rules.Mesh);
        Peering = AccessLevels.Stronger(Peering, rules.Peering);
        foreach (AccessRule rule in rules.Named)
        {
            ref Levels levels = ref CollectionsMarshal.GetValueRefOrAddDefault(_named, (rule.Resource, rule.Name), out _);
            if (rule.IsPrefix) levels.Prefix.Add(rule);
            else levels.Exact.Add(rule);
        }
    }

    /// <summary>Builds the rule table for a resource. Returns null if there are no rules for it.</summary>
    public RuleTable<char>? Table(AccessResource resource)
    {
        bool intentions = resource == AccessResource.Intention;
        (string Name, Levels Levels)[] rules = GetLevels(intentions ? AccessResource.Service : resource);
        return rules.Length == 0 ? null : new RuleTable<char>(rules.Select(rule =>
            (GetChars(rule.Name), rule.Levels.Exact.GetLevel(intentions), rule.Levels.Prefix.GetLevel(intentions))));
    }

    /// <inheritdoc cref="Table"/>
    public RuleTable<byte>? KeyTable()
    {
        (string Name, Levels Levels)[] rules = GetLevels(AccessResource.Key);
        return rules.Length == 0 ? null : new RuleTable<byte>(rules.Select(static rule =>
            (Encoding.UTF8.GetBytes(rule.Name), rule.Levels.Exact.Policy, rule.Levels.Prefix.Policy)));
    }

    private char[] GetChars(string name)
    {
        if (!_names.TryGetValue(name, out char[]? chars)) _names.Add(name, chars = name.ToCharArray());
        return chars;
    }

    private (string Name, Levels Levels)[] GetLevels(AccessResource resource) =>
        [.. _named.Where(rule => rule.Key.Resource == resource).Select(static rule => (rule.Key.Name, rule.Value))];

    /// <summary>The merged exact rule and prefix rule for one name.</summary>
    private struct Levels
    {
        public MergedRule Exact;
        public MergedRule Prefix;
    }

    private struct MergedRule
    {
        private AccessLevel _intentions;
        private bool _impliesIntentions;

        public AccessLevel Policy { get; private set; }

        public void Add(in AccessRule rule)
        {
            if (rule.Level > Policy) _impliesIntentions = rule.ImpliesIntentions;
            else if (rule.Level == Policy) _impliesIntentions |= rule.ImpliesIntentions;
            Policy = AccessLevels.Stronger(Policy, rule.Level);
            _intentions = AccessLevels.Stronger(_intentions, rule.Intentions);
        }

        /// <summary>
        /// Returns the policy level or the intentions level. An unset intentions level is derived from the merged policy level.
        /// </summary>
        public readonly AccessLevel GetLevel(bool intentions)
        {
            if (!intentions || Policy == AccessLevel.None) return Policy;
            if (_intentions != AccessLevel.None) return _intentions;
            return _impliesIntentions ? AccessLevel.Read : AccessLevel.Deny;
        }
    }
}
