using Consul.Fast.Daemon.Envoy.Rbac;
using Consul.Fast.Daemon.Envoy.Resources;

namespace Consul.Fast.Daemon.Xds.Delta.Core;

/// <summary>The version of a listener, or of its separate rules or roots, that a client enforces.</summary>
/// <param name="sent">The access of the resource, if this stream has sent it.</param>
internal sealed class HeldVersion(string version, ListenerAccess? sent = null)
{
    public string Version => version;

    /// <summary>Null unless this is a dynamic listener or its rules.</summary>
    public ulong? Generation => XdsResource.SplitVersion(version) is var (generation, hash) && hash != version ? generation : null;

    public bool EnforcesIntentions => version.Contains(XdsResource.AccessSeparator, StringComparison.Ordinal);

    /// <summary>Whom the version admits; null if that is unknown.</summary>
    public AccessDigest? Digest
    {
        get => field ??= (version.Split(XdsResource.AccessSeparator) is [_, var text, _] ? AccessDigest.Parse(text) : null)
            ?? sent?.WithoutPending().Digest;
        private set;
    }

    /// <summary>Returns false only if the current access is known to include every caller that this version admits.</summary>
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
