using System.Security.Cryptography;
using Consul.Fast.Daemon.Envoy.Rbac;
using Consul.Fast.Daemon.Envoy.Resources;

namespace Consul.Fast.Daemon.Xds.Delta.Core;

/// <summary>The version of a listener, or of its separate rules or roots, that a client enforces.</summary>
/// <param name="sent">The access of the resource, if this stream has sent it.</param>
internal sealed class HeldVersion(string version, ListenerAccess? sent = null)
{
    /// <summary>What a listener from Consul is assumed to admit; see <see cref="AssumeAccess"/>.</summary>
    private Dictionary<string, ChainAccess>? _assumed;

    public string Version => version;

    /// <summary>Null unless this is a dynamic listener or its rules.</summary>
    public ulong? Generation => XdsResource.SplitVersion(version) is var (generation, hash) && hash != version ? generation : null;

    public bool EnforcesIntentions => _assumed is not null || version.Contains(XdsResource.AccessSeparator, StringComparison.Ordinal);

    /// <summary>Whom the version admits; null if that is unknown.</summary>
    public AccessDigest? Digest
    {
        get => field ??= (version.Split(XdsResource.AccessSeparator) is [_, var text, _] ? AccessDigest.Parse(text) : null)
            ?? sent?.WithoutPending().Digest;
        private set;
    }

    /// <summary>Consul's versions are bare hashes.</summary>
    private bool IsFromConsul => version.Length == 2 * SHA256.HashSizeInBytes && version.All(char.IsAsciiHexDigitLower);

    /// <summary>
    /// Assumes that a listener from Consul admits what this stream first computes for each chain, so that only later changes can close it.
    /// Consul would keep it too. Has no effect on other versions.
    /// </summary>
    public void AssumeAccess(ListenerAccess current)
    {
        if (!IsFromConsul) return;
        _assumed ??= [];
        int count = _assumed.Count;
        foreach ((string key, ChainAccess chain) in current.Chains) _assumed.TryAdd(key, chain);
        if (Digest is null || _assumed.Count > count) Digest = new ListenerAccess(_assumed).Digest;
    }

    /// <summary>Returns false only if the listener is known to serve none of these services.</summary>
    public bool MayServeAny(IEnumerable<string> services) => _assumed is not null || (Digest?.ServesAny(services) ?? true);

    /// <summary>Returns false only if the current access includes every caller that this version is known or assumed to admit.</summary>
    public bool MayAdmitDenied(ListenerAccess current)
    {
        // The version of an earlier release, or of a huge listener, has only a hash of the rules, which does not cover JWT keys.
        if (Digest is null && current.Chains.Values.All(static chain => chain.Providers.Count == 0)
            && version.EndsWith(XdsResource.AccessSeparator + current.HashRules(), StringComparison.Ordinal))
        {
            Digest = current.Digest;
        }

        return Digest?.MayLoseAccess(current) ?? true;
    }

    public bool HasContentOf(XdsResource resource) => GetContentHash(version) == GetContentHash(resource.Version);

    private static string GetContentHash(string text) => XdsResource.SplitVersion(text).Hash.Split(XdsResource.AccessSeparator)[0];
}
