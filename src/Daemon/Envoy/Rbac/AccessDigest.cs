using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Daemon.Envoy.Jwt;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Rbac;

/// <summary>
/// A <see cref="ListenerAccess"/> with a hash in place of each name, matcher and issuer. Its text is part of a resource's version, so a
/// proxy that reconnects reports whom it admits. Immutable.
/// </summary>
/// <remarks>
/// The text is <c>access1</c>, followed by <c>;KEY:SERVICE:ROOTS:PROVIDERS:DEFAULT:SOURCES</c> for each chain. Commas separate the items of
/// a list. A provider is <c>NAME.SETTINGS.FILE</c>, and a source is <c>DOMAIN.NAME</c> with <c>.MATCHER</c> for each exception.
/// </remarks>
internal sealed class AccessDigest
{
    /// <summary>Must change whenever the meaning of the text does, because proxies report the digests of earlier releases.</summary>
    private const string FormatName = "access1";

    private const string Everything = "any";
    private const int HashBytes = 10;

    private readonly Dictionary<string, ChainDigest> _chains = [];

    private AccessDigest()
    {
    }

    public static string Format(IReadOnlyDictionary<string, ChainAccess> chains) => string.Join(
        ';', chains.Select(static chain => FormatChain(chain.Key, chain.Value)).Order(StringComparer.Ordinal).Prepend(FormatName));

    /// <returns>Null if the text has another format.</returns>
    public static AccessDigest? Parse(string text)
    {
        if (text.Split(';') is not [FormatName, .. var chains]) return null;
        var digest = new AccessDigest();
        foreach (string chain in chains)
        {
            if (chain.Split(':') is not [var key, var service, var roots, var providers, ("allow" or "deny") and var action, var sources])
                return null;
            Dictionary<RbacSource, string[]> exceptions = [];
            foreach (string source in Split(sources))
            {
                if (source.Split('.') is not [var domain, var name, .. var matchers]) return null;
                exceptions[new(domain, name)] = [.. matchers.Select(static hash => hash == Everything ? AccessSummary.Everything : hash)];
            }

            var parsed = new ChainDigest(service, new AccessSummary(action == "allow", exceptions), Split(roots), []);
            foreach (string provider in Split(providers))
            {
                if (provider.Split('.') is not [var name, var settings, var file]) return null;
                parsed.Providers[name] = (settings, file);
            }

            digest._chains[key] = parsed;
        }

        return digest;
    }

    /// <summary>
    /// Returns false only if <paramref name="next"/> admits everything that this digest admits. As for a sidecar, a service keeps its last
    /// intentions until the current ones have been loaded.
    /// </summary>
    public bool MayLoseAccess(ListenerAccess next)
    {
        HashSet<string> loading = [.. next.Pending.Except(next.Chains.Values.Select(static chain => chain.Service)).Select(Hash)];
        return _chains.Any(chain => next.Digest._chains.TryGetValue(chain.Key, out ChainDigest? successor)
            ? chain.Value.MayLoseAccess(successor) : !loading.Contains(chain.Value.Service));
    }

    public bool ServesAny(IEnumerable<string> services) =>
        services.Select(Hash).Intersect(_chains.Values.Select(static chain => chain.Service)).Any();

    public bool UsesKeyFile(string path) =>
        _chains.Values.SelectMany(static chain => chain.Providers.Values).Select(static provider => provider.KeyFile).Contains(Hash(path));

    private static string FormatChain(string key, ChainAccess chain)
    {
        IEnumerable<string> providers = chain.Providers.Select(static provider =>
            HashAll([provider.Name, JwtFilter.Create([provider]).ToJsonString(), ChainAccess.GetKeyFile(provider)]));
        IEnumerable<string> sources = chain.Rules.Exceptions.Select(static source =>
            HashAll([source.Key.PeerDomain, source.Key.Name, .. source.Value]));
        string action = chain.Rules.AllowsByDefault ? "allow" : "deny";
        return $"{Hash(key)}:{Hash(chain.Service)}:{Join(chain.Roots.Select(Hash))}:{Join(providers)}:{action}:{Join(sources)}";
    }

    /// <summary>Preserves the values that have a meaning for <see cref="AccessSummary"/>.</summary>
    private static string Hash(string text) => text switch
    {
        "" or ConfigEntryKinds.Wildcard => text,
        AccessSummary.Everything => Everything,
        _ => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, HashBytes),
    };

    private static string HashAll(string[] texts) => string.Join('.', texts.Select(Hash));

    private static string Join(IEnumerable<string> items) => string.Join(',', items.Order(StringComparer.Ordinal));

    private static string[] Split(string list) => list.Split(',', StringSplitOptions.RemoveEmptyEntries);

    private sealed record ChainDigest(
        string Service, AccessSummary Rules, string[] Roots, Dictionary<string, (string Settings, string KeyFile)> Providers)
    {
        /// <summary>If a provider is no longer used, the rules show whether its callers still have access.</summary>
        public bool MayLoseAccess(ChainDigest next) => Rules.MayLoseAccess(next.Rules) || Roots.Except(next.Roots).Any()
            || Providers.Any(provider => next.Providers.GetValueOrDefault(provider.Key, provider.Value) != provider.Value);
    }
}
