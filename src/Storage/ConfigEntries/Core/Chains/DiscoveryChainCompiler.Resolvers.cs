using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>The last compilation stage: resolves services to targets.</summary>
internal sealed partial class DiscoveryChainCompiler
{
    private const long DefaultConnectTimeoutNs = 5_000_000_000;

    private static readonly ServiceResolverConfigEntry NoEntry = new();

    private readonly Dictionary<string, ChainTarget> _targets = new(StringComparer.Ordinal);
    private readonly HashSet<string> _usedTargets = new(StringComparer.Ordinal);
    private bool _timeoutCounts;
    private bool _gatewayCounts;

    private ChainNode? Resolve(ChainTarget target) => Resolve(target, forFailover: false);

    /// <param name="forFailover">Resolves a failover target, whose node is not added to the chain and has no failover of its own.</param>
    private ChainNode? Resolve(ChainTarget target, bool forFailover)
    {
        if (Follow(ref target) is not { } entry) return Error is null ? Known(target) : null;
        long timeout = entry.ConnectTimeoutNs < 1 ? DefaultConnectTimeoutNs : entry.ConnectTimeoutNs;
        if (request.OverrideConnectTimeoutNs > 0 && request.OverrideConnectTimeoutNs != timeout)
        {
            timeout = request.OverrideConnectTimeoutNs;
            _timeoutCounts = true;
        }

        target.ConnectTimeoutNs = timeout;
        target.Subset = entry.Subsets is { } subsets && subsets.TryGetValue(target.ServiceSubset, out ServiceResolverSubset? subset)
            ? subset : ServiceResolverSubset.None;
        if (!SetExternal(target, entry)) return null;
        SetGateway(target);
        _usedTargets.Add(target.Id);
        var node = new ChainNode(DiscoveryGraphNode.ResolverType, target.Id)
        {
            Resolver = new DiscoveryResolver(timeout, IsDefault(entry), target.Id, null) { RequestTimeoutNs = entry.RequestTimeoutNs },
            LoadBalancer = entry.LoadBalancer,
        };
        if (forFailover) return node;
        _nodes[node.Key] = node;
        return AddFailover(node, target, entry) ? node : null;
    }

    private ChainNode? Known(ChainTarget target) =>
        _nodes.GetValueOrDefault(ChainNode.GetKey(DiscoveryGraphNode.ResolverType, target.Id));

    /// <summary>Follows redirects and default subsets to the final target.</summary>
    /// <returns>The target's resolver entry, or null if the target already has a node or an error occurred.</returns>
    private ServiceResolverConfigEntry? Follow(ref ChainTarget target)
    {
        var passed = new List<string>();
        while (Known(target) is null)
        {
            if (!UsesLocalEntries(target)) return NoEntry;
            if (!target.IsOfPeer && !UsesProtocolOf(target.Service)) return null;
            ServiceResolverConfigEntry entry = entries.Resolver(target.Service) ?? NoEntry;
            bool isCircle = passed.Contains(target.Id);
            passed.Add(target.Id);
            if (isCircle)
            {
                Reject($"detected circular resolver redirect: [{string.Join(" -> ", passed)}]");
                return null;
            }

            if (entry.Redirect is { } redirect)
            {
                ChainTarget other = redirect.Peer.Length > 0
                    ? PeerTarget(target, redirect.Service, redirect.Peer)
                    : Target(target, redirect.Service, redirect.ServiceSubset, redirect.Namespace, redirect.Datacenter);
                if (other.Id != target.Id)
                {
                    target = other;
                    continue;
                }
            }

            if (target.ServiceSubset.Length == 0 && entry.DefaultSubset.Length > 0)
            {
                target = Target(target, "", entry.DefaultSubset, "", "");
                continue;
            }

            if (target.ServiceSubset.Length == 0 || (entry.Subsets?.TryGetValue(target.ServiceSubset, out _) ?? false)) return entry;
            Reject($"service \"{target.Service}\" does not have a subset named \"{target.ServiceSubset}\"");
            return null;
        }

        return null;
    }

    /// <summary>Local entries do not describe a peer's service of the same name, except in Consul.</summary>
    private bool UsesLocalEntries(ChainTarget target) => !target.IsOfPeer || entries.IsConsulLog;

    private bool SetExternal(ChainTarget target, ServiceResolverConfigEntry entry)
    {
        if (UsesLocalEntries(target) && entries.Service(target.Service) is { ExternalSni: { Length: > 0 } name })
        {
            target.Sni = name;
            target.External = true;
        }

        if (!target.External) return true;
        string? excess = entry switch
        {
            { Redirect: not null } => "redirects",
            { Subsets.Count: > 0 } => "subsets",
            { Failover.Count: > 0 } => "failover",
            _ => null,
        };
        return excess is null
            || Reject($"service \"{target.Service}\" has an external SNI set; cannot define {excess} for external services");
    }

    /// <summary>Sets the mesh gateway mode, which applies only to targets in another datacenter.</summary>
    private void SetGateway(ChainTarget target)
    {
        target.MeshGateway = MeshGatewayConfig.None;
        if (target.Datacenter == request.UsedIn || target.External) return;
        if (!target.IsOfPeer && entries.Service(target.Service) is { } service) target.MeshGateway = service.MeshGateway;
        if (target.MeshGateway.Mode.Length == 0 && entries.ProxyDefaults is { } proxies) target.MeshGateway = proxies.MeshGateway;
        if (request.OverrideMeshGateway.Length == 0 || request.OverrideMeshGateway == target.MeshGateway.Mode) return;
        target.MeshGateway = new MeshGatewayConfig(request.OverrideMeshGateway);
        _gatewayCounts = true;
    }

    private bool AddFailover(ChainNode node, ChainTarget target, ServiceResolverConfigEntry entry)
    {
        if (entry.Failover is not { } all) return true;
        if (!all.TryGetValue(target.ServiceSubset, out ServiceResolverFailover failover)
            && !all.TryGetValue(ConfigEntryKinds.Wildcard, out failover)) return true;
        ChainTarget[] others = [.. FailoverTargets(target, failover).Where(other => other.Id != target.Id)];
        if (others.Length == 0) return true;
        var found = new List<string>(others.Length);
        foreach (ChainTarget other in others)
        {
            if (Resolve(other, forFailover: true) is not { } stand) return false;
            found.Add(stand.Resolver!.Target);
        }

        node.Resolver = node.Resolver! with { Failover = new DiscoveryFailover(found) };
        return true;
    }

    private IEnumerable<ChainTarget> FailoverTargets(ChainTarget from, ServiceResolverFailover failover)
    {
        if (failover.Targets is { } targets)
        {
            return targets.Select(other => other.Peer.Length > 0
                ? PeerTarget(from, other.Service.Length > 0 ? other.Service : from.Service, other.Peer)
                : Target(from, other.Service, other.ServiceSubset, other.Namespace, other.Datacenter));
        }

        IReadOnlyList<string> datacenters = failover.Datacenters is { Count: > 0 } specified ? specified : [""];
        return datacenters.Select(datacenter => Target(from, failover.Service, failover.ServiceSubset, failover.Namespace, datacenter));
    }

    private static bool IsDefault(ServiceResolverConfigEntry entry) => entry is
    {
        DefaultSubset.Length: 0, Subsets: null or { Count: 0 }, Redirect: null, Failover: null or { Count: 0 }, ConnectTimeoutNs: 0,
        RequestTimeoutNs: 0, LoadBalancer: null,
    };

    private ChainTarget Target(string service, string subset, string @namespace) => Target(service, subset, @namespace, request.Datacenter);

    /// <summary>Derives a target by overriding the non-empty fields. Changing the service resets the subset.</summary>
    private ChainTarget Target(ChainTarget from, string service, string subset, string @namespace, string datacenter)
    {
        bool isOther = service.Length > 0 && service != from.Service;
        return Target(
            isOther ? service : from.Service,
            subset.Length > 0 ? subset : isOther ? "" : from.ServiceSubset,
            @namespace.Length > 0 ? @namespace : from.Namespace,
            datacenter.Length > 0 ? datacenter : from.IsOfPeer ? request.Datacenter : from.Datacenter);
    }

    private ChainTarget Target(string service, string subset, string @namespace, string datacenter) =>
        Intern(new ChainTarget(service, subset, @namespace, datacenter, peer: "", request));

    private ChainTarget PeerTarget(ChainTarget from, string service, string peer)
    {
        string subset = entries.IsConsulLog && service == from.Service ? from.ServiceSubset : "";
        return Intern(new ChainTarget(service, subset, Namespace, datacenter: "", peer, request));
    }

    private ChainTarget Intern(ChainTarget target) =>
        _targets.TryGetValue(target.Id, out ChainTarget? known) ? known : _targets[target.Id] = target;
}
