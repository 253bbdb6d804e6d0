namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>
/// Validates that the config entries remain consistent when one is written or deleted. Runs while the log is applied, so the result must be
/// the same on all servers.
/// </summary>
internal sealed class ConfigEntryGraph
{
    /// <summary>The kinds that define a service's discovery chain.</summary>
    public static readonly string[] ChainKinds =
        [ConfigEntryKinds.ServiceRouter, ConfigEntryKinds.ServiceSplitter, ConfigEntryKinds.ServiceResolver];

    private readonly IValidatedEntries _entries;
    private readonly string _kind;
    private readonly string _name;
    private readonly SortedSet<string> _chains = new(StringComparer.Ordinal);
    private readonly List<IngressGatewayConfigEntry> _ingresses = [];
    private readonly List<ServiceIntentionsConfigEntry> _intentions = [];
    private readonly Dictionary<string, (string Protocol, string StartType)> _compiled = new(StringComparer.Ordinal);

    private ConfigEntryGraph(IValidatedEntries entries, string kind, string name)
    {
        _entries = entries;
        _kind = kind;
        _name = name;
    }

    /// <param name="entries">The entries before the change.</param>
    /// <param name="kind">The kind of the changed entry. The name is passed as spelled in the request.</param>
    /// <param name="proposed">The new entry, or null to delete it.</param>
    /// <returns>The reason the change is rejected, or null.</returns>
    public static string? Check(IValidatedEntries entries, string kind, string name, IConfigEntry? proposed)
    {
        if (JwtReferences.Check(entries, kind, name, proposed) is { } error) return error;
        return ConfigEntryKinds.Newer.Contains(kind) ? null : CheckChains(entries, kind, name, proposed, out _);
    }

    /// <summary>Checks only the discovery chains, and the gateways and intentions that depend on them.</summary>
    /// <param name="chains">The services whose chains were compiled, if the change is accepted.</param>
    /// <returns>The reason the change is rejected, or null.</returns>
    public static string? CheckChains(
        IValidatedEntries entries, string kind, string name, IConfigEntry? proposed, out IReadOnlyCollection<string> chains)
    {
        var graph = new ConfigEntryGraph(entries, kind, name);
        chains = graph._chains;
        return graph.GatewayClash() ?? (graph.CollectAffected(proposed) ? graph.Check(proposed) : null);
    }

    /// <summary>Returns whether the destination's chain compiles, and has a protocol that suits the intentions.</summary>
    public static bool IsConsistent(IConfigEntrySource entries, ServiceIntentionsConfigEntry intentions)
    {
        DiscoveryChainCompiler compiler = CreateCompiler(entries, intentions.Name);
        return compiler.TryAssemble() && Mismatch(intentions, compiler.Protocol) is null;
    }

    private static DiscoveryChainCompiler CreateCompiler(IConfigEntrySource entries, string service) => new(
        new DiscoveryChainQuery(service, Datacenter: "dc1", UsedIn: "dc1", TrustDomain: ""),
        DiscoveryChainEntries.Collect(entries, service));

    private string? GatewayClash()
    {
        string? other = _kind switch
        {
            ConfigEntryKinds.IngressGateway => ConfigEntryKinds.TerminatingGateway,
            ConfigEntryKinds.TerminatingGateway => ConfigEntryKinds.IngressGateway,
            _ => null,
        };
        if (other is null || _entries.Find(other, _name) is null) return null;
        return $"cannot create a \"{_kind}\" config entry with name \"{_name}\", a \"{other}\" config entry with that name already exists";
    }

    /// <returns>False when nothing depends on the change.</returns>
    private bool CollectAffected(IConfigEntry? proposed)
    {
        switch (_kind)
        {
            case ConfigEntryKinds.ProxyDefaults:
                if (_name != ConfigEntryKinds.Global) return false;
                foreach (string kind in ChainKinds)
                    _chains.UnionWith(_entries.GetByKind(kind).Select(static entry => entry.Name));
                _ingresses.AddRange(_entries.GetByKind(ConfigEntryKinds.IngressGateway).Cast<IngressGatewayConfigEntry>());
                _intentions.AddRange(_entries.GetByKind(ConfigEntryKinds.ServiceIntentions).Cast<ServiceIntentionsConfigEntry>());
                return true;
            case ConfigEntryKinds.ServiceIntentions:
                if (proposed is not ServiceIntentionsConfigEntry intentions) return false;
                _intentions.Add(intentions);
                return true;
            case ConfigEntryKinds.IngressGateway:
                if (proposed is not IngressGatewayConfigEntry ingress) return false;
                _ingresses.Add(ingress);
                return true;
            default:
                _chains.Add(_name);
                CollectReferring();
                _intentions.AddRange(_entries.GetIntentionsToCheck(_name).Cast<ServiceIntentionsConfigEntry>());
                return true;
        }
    }

    private void CollectReferring()
    {
        foreach (IConfigEntry referrer in _entries.GetReferrers(_name).Where(Refers))
        {
            if (referrer is IngressGatewayConfigEntry ingress) _ingresses.Add(ingress);
            else _chains.Add(referrer.Name);
        }
    }

    /// <summary>Names match case-sensitively here, unlike in the index, because all servers must reach the same result.</summary>
    private bool Refers(IConfigEntry entry) => RelatedServices.Find(entry).Contains(_name);

    private string? Check(IConfigEntry? proposed)
    {
        foreach (IngressGatewayConfigEntry ingress in _ingresses) _chains.UnionWith(RelatedServices.Find(ingress));
        _chains.UnionWith(_intentions.Select(static intentions => intentions.Name));
        var changed = new ProposedEntries(_entries, _kind, _name, proposed);
        // Compile the changed service first, because its error is the most informative.
        foreach (string service in _chains.Where(IsOwn).Concat(_chains.Where(service => !IsOwn(service))))
        {
            DiscoveryChainCompiler compiler = CreateCompiler(changed, service);
            if (!compiler.TryAssemble()) return compiler.Error;
            _compiled.Add(service, (compiler.Protocol, compiler.StartType));
        }

        return _ingresses.Select(Mismatch).FirstOrDefault(static error => error is not null)
            ?? _intentions.Select(each => Mismatch(each, _compiled[each.Name].Protocol)).FirstOrDefault(static error => error is not null);
    }

    private bool IsOwn(string service) => service == _name;

    /// <summary>Services behind a listener must use its protocol.</summary>
    private string? Mismatch(IngressGatewayConfigEntry ingress)
    {
        foreach (IngressListener listener in ingress.Listeners ?? [])
        {
            foreach (IngressService service in listener.Services ?? [])
            {
                if (service.Name == ConfigEntryKinds.Wildcard) continue;
                (string protocol, string startType) = _compiled[service.Name];
                // Once the gateway exists, a TCP listener can carry any protocol that needs no L7 routing or splitting.
                bool isCarried = _kind != ConfigEntryKinds.IngressGateway && listener.Protocol == Protocols.Tcp
                    && startType == DiscoveryGraphNode.ResolverType;
                if (protocol == listener.Protocol || isCarried) continue;
                return $"service \"{service.Name}\" has protocol \"{protocol}\", "
                    + $"which does not match defined listener protocol \"{listener.Protocol}\"";
            }
        }

        return null;
    }

    /// <summary>Permissions apply to HTTP requests, so the protocol must be HTTP.</summary>
    private static string? Mismatch(ServiceIntentionsConfigEntry intentions, string protocol)
    {
        if (intentions.Name == ConfigEntryKinds.Wildcard) return null;
        if (!(intentions.Sources ?? []).Any(static source => source.Permissions is { Count: > 0 })) return null;
        return Protocols.IsHttpLike(protocol) ? null
            : $"service \"{intentions.Name}\" has protocol \"{protocol}\", which is incompatible with L7 intentions permissions";
    }
}
