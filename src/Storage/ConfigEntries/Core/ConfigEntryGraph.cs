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

    private readonly IConfigEntrySource _entries;
    private readonly string _kind;
    private readonly string _name;
    private readonly SortedSet<string> _chains = new(StringComparer.Ordinal);
    private readonly List<IngressGatewayConfigEntry> _ingresses = [];
    private readonly List<ServiceIntentionsConfigEntry> _intentions = [];
    private readonly Dictionary<string, (string Protocol, string StartType)> _compiled = new(StringComparer.Ordinal);

    private ConfigEntryGraph(IConfigEntrySource entries, string kind, string name)
    {
        _entries = entries;
        _kind = kind;
        _name = name;
    }

    /// <param name="entries">The entries before the change.</param>
    /// <param name="kind">The kind of the changed entry. The name is passed as spelled in the request.</param>
    /// <param name="proposed">The new entry, or null to delete it.</param>
    /// <returns>The reason the change is rejected, or null.</returns>
    public static string? Check(IConfigEntrySource entries, string kind, string name, IConfigEntry? proposed)
    {
        if (JwtReferences.Check(entries, kind, name, proposed) is { } error) return error;
        if (ConfigEntryKinds.Newer.Contains(kind)) return null;
        var graph = new ConfigEntryGraph(entries, kind, name);
        return graph.GatewayClash() ?? (graph.CollectAffected(proposed) ? graph.Check(proposed) : null);
    }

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
                break;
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
                break;
        }

        _intentions.AddRange(_entries.GetByKind(ConfigEntryKinds.ServiceIntentions).Cast<ServiceIntentionsConfigEntry>());
        return true;
    }

    private void CollectReferring()
    {
        foreach (string kind in ChainKinds)
            _chains.UnionWith(_entries.GetByKind(kind).Where(Refers).Select(static entry => entry.Name));
        _ingresses.AddRange(_entries.GetByKind(ConfigEntryKinds.IngressGateway).Where(Refers).Cast<IngressGatewayConfigEntry>());
    }

    private bool Refers(IConfigEntry entry) => RelatedServices.Find(entry).Contains(_name);

    private string? Check(IConfigEntry? proposed)
    {
        foreach (IngressGatewayConfigEntry ingress in _ingresses) _chains.UnionWith(RelatedServices.Find(ingress));
        _chains.UnionWith(_intentions.Select(static intentions => intentions.Name));
        var changed = new ProposedEntries(_entries, _kind, _name, proposed);
        // Compile the changed service first, because its error is the most informative.
        foreach (string service in _chains.Where(IsOwn).Concat(_chains.Where(service => !IsOwn(service))))
        {
            var compiler = new DiscoveryChainCompiler(
                new DiscoveryChainQuery(service, Datacenter: "dc1", UsedIn: "dc1", TrustDomain: ""),
                DiscoveryChainEntries.Collect(changed, service));
            if (!compiler.TryAssemble()) return compiler.Error;
            _compiled.Add(service, (compiler.Protocol, compiler.StartType));
        }

        return _ingresses.Select(Mismatch).FirstOrDefault(static error => error is not null)
            ?? _intentions.Select(Mismatch).FirstOrDefault(static error => error is not null);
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
    private string? Mismatch(ServiceIntentionsConfigEntry intentions)
    {
        if (intentions.Name == ConfigEntryKinds.Wildcard) return null;
        if (!(intentions.Sources ?? []).Any(static source => source.Permissions is { Count: > 0 })) return null;
        string protocol = _compiled[intentions.Name].Protocol;
        return Protocols.IsHttpLike(protocol) ? null
            : $"service \"{intentions.Name}\" has protocol \"{protocol}\", which is incompatible with L7 intentions permissions";
    }
}
