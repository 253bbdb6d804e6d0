using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Daemon.Envoy.Proxyless;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Xds.Ads;

namespace Consul.Fast.Daemon.Xds.Proxyless;

/// <summary>
/// The state-of-the-world protocol for one resource type on one stream: the requested names, and what was sent for each. Pure; not thread
/// safe.
/// </summary>
/// <remarks>
/// Only a new name or new content causes a response, so neither an ACK nor a NACK can start a loop. The names of a request therefore take
/// effect even if its nonce is stale. Ignoring them would hide from the agent that the client dropped a resource and requested it again.
/// </remarks>
internal sealed class Subscription(ResourceType type)
{
    public const int MaxNames = 1000;

    /// <summary>The last version that was sent for each requested name, or null if none was.</summary>
    private Dictionary<string, XdsResource?> _sent = [];
    private ulong _responses;

    public ICollection<string> Names => _sent.Keys;

    /// <summary>Whether a response must contain all requested resources, because the client deletes the others.</summary>
    private bool NeedsAllResources => type == ResourceType.Listener || type == ResourceType.Cluster;

    /// <summary>Replaces the requested names.</summary>
    /// <returns>False, without a change, if there are too many.</returns>
    public bool TryReplaceNames(IReadOnlyCollection<string> names)
    {
        if (names.Count > MaxNames) return false;
        _sent = names.Distinct().ToDictionary(static name => name, name => _sent.GetValueOrDefault(name));
        return true;
    }

    /// <summary>Returns the response that updates the client, or null if none is due. The response counts as sent.</summary>
    /// <param name="read">Returns the current resource for a requested name, or null if it is not loaded.</param>
    public DiscoveryResponse? TakeResponse(Func<string, ProxylessResource?> read)
    {
        List<XdsResource>? changed = null;
        foreach ((string name, XdsResource? sent) in _sent)
        {
            ProxylessResource? current = read(name);
            XdsResource? next = current is { IsPlaceholder: false } ? current.Resource : sent ?? current?.Resource;
            if (next is null && NeedsAllResources) return null;
            if (next is not null && !next.Equals(sent)) (changed ??= []).Add(next);
        }

        if (changed is null) return null;
        foreach (XdsResource resource in changed) _sent[resource.Name] = resource;
        IReadOnlyList<XdsResource> resources = new ResourceSet(NeedsAllResources ? _sent.Values.OfType<XdsResource>() : changed).Items;
        byte[] hash = SHA256.HashData(Encoding.ASCII.GetBytes(string.Concat(resources.Select(static resource => resource.Version))));
        string nonce = (++_responses).ToString("x8", CultureInfo.InvariantCulture);
        return new DiscoveryResponse(type, Convert.ToHexStringLower(hash), nonce, resources);
    }
}
