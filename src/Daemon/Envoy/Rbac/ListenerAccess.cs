using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Rbac;

/// <summary>Whom a listener may admit. Immutable.</summary>
/// <param name="chains">The filter chains by a key that does not depend on their content.</param>
internal sealed class ListenerAccess(IReadOnlyDictionary<string, ChainAccess> chains) : IEquatable<ListenerAccess>
{
    public IReadOnlyDictionary<string, ChainAccess> Chains => chains;

    /// <summary>
    /// The services that a terminating gateway's listener lacks only because their data is loading. <see cref="Chains"/> includes a
    /// service that lacks nothing but its certificate.
    /// </summary>
    public IReadOnlyList<string> Pending { get; init; } = [];

    /// <summary>The chains in the format of <see cref="AccessDigest"/>.</summary>
    public string Text => field ??= AccessDigest.Format(chains);

    public AccessDigest Digest => field ??= AccessDigest.Parse(Text)!;

    /// <summary>The JWT providers of the chains that the listener contains. A provider may occur more than once.</summary>
    public IEnumerable<JwtProviderConfigEntry> Providers => WithoutPending().Chains.Values.SelectMany(static chain => chain.Providers);

    /// <summary>The files on the proxy's host from which the listener reads the keys of JWT providers.</summary>
    public IEnumerable<string> KeyFiles => Providers.Select(ChainAccess.GetKeyFile).Where(static file => file.Length > 0).Distinct();

    /// <summary>Returns only the chains that the listener contains.</summary>
    public ListenerAccess WithoutPending() =>
        Pending.Count == 0 ? this : new(chains.Where(chain => !Pending.Contains(chain.Value.Service)).ToDictionary());

    public ListenerAccess WithChains(Func<ChainAccess, ChainAccess> change) =>
        new(chains.ToDictionary(static chain => chain.Key, chain => change(chain.Value))) { Pending = Pending };

    /// <summary>A short hash of the rules. Proxies report the hashes of earlier releases, so the computation must not change.</summary>
    public string HashRules()
    {
        IEnumerable<string> rules = chains.Select(static chain => $"{chain.Key}\n{chain.Value.Rules.Format()}");
        byte[] text = Encoding.UTF8.GetBytes(string.Join('\0', rules.Order(StringComparer.Ordinal)));
        return Convert.ToHexStringLower(SHA256.HashData(text), 0, 8);
    }

    public bool Equals(ListenerAccess? other) => other is not null && Text == other.Text && Pending.SequenceEqual(other.Pending);

    public override bool Equals(object? obj) => Equals(obj as ListenerAccess);

    public override int GetHashCode() => chains.Count;
}

/// <summary>Whom a filter chain admits. Immutable.</summary>
/// <param name="Roots">The roots whose certificates it accepts.</param>
/// <param name="Providers">The JWT providers whose tokens it accepts.</param>
internal sealed record ChainAccess(AccessSummary Rules, IReadOnlyList<string> Roots, IReadOnlyList<JwtProviderConfigEntry> Providers)
{
    /// <summary>Describes a chain that has no rules or issuers of its own, so that only its removal loses access.</summary>
    public static ChainAccess Unchecked { get; } = new(AccessSummary.DenyAll, [], []);

    /// <summary>The linked service of a terminating gateway's chain; otherwise empty.</summary>
    public string Service { get; init; } = "";

    /// <returns>Empty if the keys are not in a file.</returns>
    public static string GetKeyFile(JwtProviderConfigEntry provider) =>
        provider.KeySet is { Remote: null, Local: { } local } ? local.Filename : "";
}
