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

    /// <summary>The total length of the names, which bounds the memory of a stream whose token may read nothing.</summary>
    public const int MaxCharacters = 256 * 1024;

    private Dictionary<string, Entry> _entries = [];
    private ulong _responses;

    public ICollection<string> Names => _entries.Keys;

    /// <summary>Whether a response must contain all requested resources, because the client deletes the others.</summary>
    private bool NeedsAllResources => type == ResourceType.Listener || type == ResourceType.Cluster;

    /// <summary>Replaces the requested names.</summary>
    /// <param name="hasVersion">Whether the request has a version. Before the first response, that version is from another stream.</param>
    /// <returns>False, without a change, if the names exceed a limit.</returns>
    public bool TryReplaceNames(IReadOnlyCollection<string> names, bool hasVersion = false)
    {
        if (names.Count > MaxNames || names.Sum(static name => name.Length) > MaxCharacters) return false;
        bool isResumed = hasVersion && _responses == 0;
        _entries = names.Distinct().ToDictionary(
            static name => name, name => _entries.GetValueOrDefault(name) ?? new Entry { MayHaveHadEndpoints = isResumed });
        return true;
    }

    /// <summary>Returns whether the client has requested the resource, and a version of it has been sent.</summary>
    public bool WasSent(string name) => _entries.GetValueOrDefault(name)?.Sent is not null;

    /// <summary>Returns whether the last assignment that was sent is empty, and the client may have had endpoints before it.</summary>
    public bool WasEmptied(string name) =>
        _entries.GetValueOrDefault(name) is { MayHaveHadEndpoints: true, Sent: { IsEmpty: true, IsPlaceholder: false } };

    /// <summary>Returns the response that updates the client, or null if none is due. The response counts as sent.</summary>
    /// <param name="read">Returns the current resource for a requested name, or null if it is not loaded.</param>
    public DiscoveryResponse? TakeResponse(Func<string, ProxylessResource?> read)
    {
        List<(string Name, Entry Entry, ProxylessResource Next)>? updates = null;
        foreach ((string name, Entry entry) in _entries)
        {
            ProxylessResource? next = read(name) is { } current && Supersedes(current, entry) ? current : entry.Sent;
            if (next is null && NeedsAllResources) return null;
            if (next is not null && !ReferenceEquals(next, entry.Sent)) (updates ??= []).Add((name, entry, next));
        }

        if (updates is null) return null;
        List<string> changed = [];
        foreach ((string name, Entry entry, ProxylessResource next) in updates)
        {
            if (!next.Resource.Equals(entry.Sent?.Resource)) changed.Add(name);
            entry.Sent = next;
            entry.MayHaveHadEndpoints |= !next.IsEmpty;
        }

        if (changed.Count == 0) return null;
        IReadOnlyList<XdsResource> resources = new ResourceSet((NeedsAllResources ? Names : changed).Select(GetSent)).Items;
        byte[] hash = SHA256.HashData(Encoding.ASCII.GetBytes(string.Concat(resources.Select(static resource => resource.Version))));
        string nonce = (++_responses).ToString("x8", CultureInfo.InvariantCulture);
        return new DiscoveryResponse(type, Convert.ToHexStringLower(hash), nonce, resources);
    }

    private XdsResource GetSent(string name) => _entries[name].Sent is var sent && ReferenceEquals(sent, ProxylessResource.Denied)
        ? new ProxylessQuery(type, name).CreateDenied() : sent!.Resource;

    private static bool Supersedes(ProxylessResource current, Entry entry)
    {
        if (current is not { IsEmpty: true, PendingTargets.Count: > 0 }) return !current.IsPlaceholder || entry.Sent is null;

        // The assignment is empty, but failover targets are still loading. It can replace a version that also lacked those targets.
        if (entry.Sent is { } sent) return !current.IsPlaceholder && current.PendingTargets.All(sent.PendingTargets.Contains);

        // A client without a version waits for the failover targets, unless an emptied assignment has led it to this generation.
        return !entry.MayHaveHadEndpoints && ClusterName.Parse(current.Resource.Name).Generation > 0;
    }

    /// <summary>The client's state for one requested name.</summary>
    private sealed class Entry
    {
        /// <summary>The last version that was sent on this stream, or null if none was.</summary>
        public ProxylessResource? Sent { get; set; }

        /// <summary>For an assignment: whether this stream has sent endpoints, or an earlier stream may have.</summary>
        public bool MayHaveHadEndpoints { get; set; }
    }
}
