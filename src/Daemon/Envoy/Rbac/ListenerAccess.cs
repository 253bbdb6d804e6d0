using System.Security.Cryptography;
using System.Text;

namespace Consul.Fast.Daemon.Envoy.Rbac;

/// <summary>Whom a listener admits, in a form that can be compared. Immutable.</summary>
/// <param name="Chains">The filter chains by a key that does not depend on their content.</param>
internal sealed record ListenerAccess(IReadOnlyDictionary<string, ChainAccess> Chains)
{
    /// <summary>A short hash of the rules. Another release may compute another hash for the same intentions.</summary>
    public string HashRules()
    {
        IEnumerable<string> rules = Chains.Select(static chain => $"{chain.Key}\n{chain.Value.Rules.Format()}");
        byte[] text = Encoding.UTF8.GetBytes(string.Join('\0', rules.Order(StringComparer.Ordinal)));
        return Convert.ToHexStringLower(SHA256.HashData(text), 0, 8);
    }

    /// <summary>Returns false only if <paramref name="next"/> admits everything that this listener admits.</summary>
    public bool MayLoseAccess(ListenerAccess next) =>
        Chains.Any(chain => !next.Chains.TryGetValue(chain.Key, out ChainAccess? successor) || chain.Value.MayLoseAccess(successor));
}

/// <summary>Whom a filter chain admits. Immutable.</summary>
/// <param name="Issuers">The roots and the JWT providers whose certificates and tokens it accepts.</param>
internal sealed record ChainAccess(AccessSummary Rules, IReadOnlyList<string> Issuers)
{
    /// <summary>Describes a chain that has no rules or issuers of its own, so that only its removal loses access.</summary>
    public static ChainAccess Unchecked { get; } = new(AccessSummary.DenyAll, []);

    public bool MayLoseAccess(ChainAccess next) => Rules.MayLoseAccess(next.Rules) || Issuers.Except(next.Issuers).Any();
}
