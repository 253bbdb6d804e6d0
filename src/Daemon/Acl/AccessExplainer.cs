using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Acl;

/// <summary>A set of ACL rules and where they come from.</summary>
/// <param name="Origin">A human-readable name for the source.</param>
internal sealed record RuleSource(string Origin, AccessRules Rules);

/// <summary>A rule that determined a decision, in policy syntax.</summary>
internal sealed record DecidingRule(string Text, string Origin);

/// <summary>Explains why a request is allowed or denied.</summary>
/// <param name="Rules">The deciding rules; empty if no rule matched and the default policy applied.</param>
/// <param name="Remedy">
/// A rule that would allow the request if added to any of the token's policies. Null if the request is allowed or a deny rule would
/// override it.
/// </param>
internal sealed record AccessExplanation(bool IsAllowed, IReadOnlyList<DecidingRule> Rules, string? Remedy);

/// <summary>
/// Finds the rules that determine an ACL decision. The decision itself comes from the <see cref="Authorizer"/>, so the two never disagree.
/// </summary>
/// <param name="fallback">The authorizer that applies when no rule matches.</param>
internal sealed class AccessExplainer(IReadOnlyList<RuleSource> sources, Authorizer fallback)
{
    /// <param name="wanted">The requested access: read, write or, for keys, list.</param>
    public AccessExplanation Explain(AccessResource resource, AccessLevel wanted, string name)
    {
        resource = Authorizer.Create(sources.Select(static source => source.Rules), fallback).FindDeciding(resource);
        bool isAllowed = IsAllowed(sources.Select(static source => source.Rules), resource, wanted, name);
        DecidingRule[] deciding = IsPlain(resource) ? [.. Settings(resource)] : [.. Matching(resource, wanted, name, isAllowed)];
        return new AccessExplanation(isAllowed, deciding, isAllowed ? null : Remedy(resource, wanted, name));
    }

    /// <summary>Returns true for resources whose rules have no name.</summary>
    public static bool IsPlain(AccessResource resource) => resource is
        AccessResource.Acl or AccessResource.Keyring or AccessResource.Mesh or AccessResource.Operator or AccessResource.Peering;

    private bool IsAllowed(IEnumerable<AccessRules> rules, AccessResource resource, AccessLevel wanted, string name)
    {
        var authorizer = Authorizer.Create(rules, fallback);
        return wanted switch
        {
            AccessLevel.Read => authorizer.MayRead(resource, name),
            AccessLevel.List => authorizer.MayListKeys(System.Text.Encoding.UTF8.GetBytes(name)),
            _ => authorizer.MayWrite(resource, name),
        };
    }

    private IEnumerable<DecidingRule> Settings(AccessResource resource)
    {
        (RuleSource Source, AccessLevel Level)[] levels = [.. sources.Select(source => (source, GetLevel(source.Rules, resource)))
            .Where(static setting => setting.Item2 != AccessLevel.None)];
        AccessLevel strongest = levels.Select(static setting => setting.Level).DefaultIfEmpty(AccessLevel.None).Max();
        return levels.Where(setting => setting.Level == strongest)
            .Select(setting => new DecidingRule(Write(resource, setting.Level), setting.Source.Origin));
    }

    private static AccessLevel GetLevel(AccessRules rules, AccessResource resource) => resource switch
    {
        AccessResource.Acl => rules.Acl,
        AccessResource.Keyring => rules.Keyring,
        AccessResource.Mesh => rules.Mesh,
        AccessResource.Peering => rules.Peering,
        _ => rules.Operator,
    };

    /// <summary>
    /// Returns the effective rules from all policies: the exact match for the name, otherwise the longest matching prefix.
    /// </summary>
    private IEnumerable<DecidingRule> Matching(AccessResource resource, AccessLevel wanted, string name, bool isAllowed)
    {
        AccessResource written = resource == AccessResource.Intention ? AccessResource.Service : resource;
        (AccessRule Rule, string Origin)[] all =
        [
            .. from source in sources from rule in source.Rules.Named where rule.Resource == written select (rule, source.Origin),
        ];
        // For the wildcard service, any rule that grants or denies access can be the deciding rule.
        IEnumerable<(AccessRule Rule, string Origin)> matching = resource == AccessResource.Intention && name == "*"
            ? all.Where(found => GetIntentions(found.Rule).Grants(wanted) == isAllowed)
            : Nearest(all, name);
        (AccessRule Rule, string Origin)[] nearest = [.. matching];
        AccessLevel strongest = nearest.Select(found => Effective(resource, found.Rule)).DefaultIfEmpty(AccessLevel.None).Max();
        return nearest.Where(found => name == "*" || Effective(resource, found.Rule) == strongest)
            .Select(static found => new DecidingRule(Write(found.Rule), found.Origin));
    }

    private static (AccessRule Rule, string Origin)[] Nearest((AccessRule Rule, string Origin)[] rules, string name)
    {
        (AccessRule Rule, string Origin)[] exact = [.. rules.Where(found => !found.Rule.IsPrefix && found.Rule.Name == name)];
        if (exact.Length > 0) return exact;
        (AccessRule Rule, string Origin)[] covering =
            [.. rules.Where(found => found.Rule.IsPrefix && name.StartsWith(found.Rule.Name, StringComparison.Ordinal))];
        int longest = covering.Select(static found => found.Rule.Name.Length).DefaultIfEmpty(0).Max();
        return [.. covering.Where(found => found.Rule.Name.Length == longest)];
    }

    private static AccessLevel Effective(AccessResource resource, AccessRule rule) =>
        resource == AccessResource.Intention ? GetIntentions(rule) : rule.Level;

    private static AccessLevel GetIntentions(AccessRule rule) =>
        rule.Intentions != AccessLevel.None ? rule.Intentions : rule.ImpliesIntentions ? AccessLevel.Read : AccessLevel.Deny;

    /// <summary>Returns the simplest rule that would allow the request, or null if adding one rule is not enough.</summary>
    private string? Remedy(AccessResource resource, AccessLevel wanted, string name)
    {
        AccessRules added = resource switch
        {
            AccessResource.Acl => new AccessRules { Acl = wanted },
            AccessResource.Keyring => new AccessRules { Keyring = wanted },
            AccessResource.Operator => new AccessRules { Operator = wanted },
            AccessResource.Mesh => new AccessRules { Mesh = wanted },
            AccessResource.Peering => new AccessRules { Peering = wanted },
            AccessResource.Intention when name == "*" =>
                Named(new AccessRule(AccessResource.Service, IsPrefix: true, "", AccessLevel.Read, wanted)),
            AccessResource.Intention => Named(new AccessRule(AccessResource.Service, IsPrefix: false, name, AccessLevel.Read, wanted)),
            _ => Named(new AccessRule(resource, IsPrefix: false, name, wanted)),
        };
        if (!IsAllowed([.. sources.Select(static source => source.Rules), added], resource, wanted, name)) return null;
        return IsPlain(resource) ? Write(resource, wanted) : Write(added.Named[0]);
    }

    private static AccessRules Named(AccessRule rule) => new() { Named = [rule] };

    private static string Write(AccessResource resource, AccessLevel level) => $"{Word(resource)} = \"{Word(level)}\"";

    private static string Write(AccessRule rule)
    {
        string intentions = rule.Intentions == AccessLevel.None ? "" : $" intentions = \"{Word(rule.Intentions)}\"";
        string block = Word(rule.Resource) + (rule.IsPrefix ? "_prefix" : "");
        return $"{block} {GoText.Quote(rule.Name)} {{ policy = \"{Word(rule.Level)}\"{intentions} }}";
    }

    /// <summary>Formats an enum value as it is written in rules.</summary>
    private static string Word<T>(T value)
        where T : struct, Enum => value.ToString().ToLowerInvariant();
}
