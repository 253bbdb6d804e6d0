using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State.Downgrade;

/// <summary>
/// Rewrites a config entry that has unknown fields, so that dropping them neither allows more traffic nor selects a different service.
/// </summary>
internal sealed class ConfigEntryDowngrade(IConfigEntry entry, UnknownFields unknown, DowngradeReport report)
{
    private const string EmptySubsetName = "unsupported-redirect";

    /// <summary>Matches no instance, because every instance has an ID.</summary>
    private static readonly ServiceResolverSubset s_emptySubset = new("Service.ID == \"\"", OnlyPassing: false);

    /// <returns>Null if the entry must be left out.</returns>
    public IConfigEntry? Apply()
    {
        report.AddFields($"{entry.EntryKind} config entries", unknown.AllNames);
        if (!unknown.Any) return entry;
        return entry switch
        {
            ServiceIntentionsConfigEntry intentions =>
                new IntentionDowngrade(Report).Apply(intentions, unknown, [.. unknown.Names, .. unknown["JWT"].AllNames]),
            ServiceResolverConfigEntry resolver => RemoveRedirect(RemoveFailover(resolver)),
            ServiceConfigEntry defaults => RemovePeerOverrides(defaults),
            IngressGatewayConfigEntry gateway => RemoveTlsListeners(gateway),
            ApiGatewayConfigEntry gateway => new ApiGatewayDowngrade(Report).Apply(gateway, unknown),
            HttpRouteConfigEntry route => new ApiGatewayDowngrade(Report).Apply(route, unknown),
            TcpRouteConfigEntry route => new ApiGatewayDowngrade(Report).Apply(route, unknown),
            _ => entry,
        };
    }

    /// <summary>Without its redirect, the resolver would select the local instances of its own name, so every subset is emptied.</summary>
    private ServiceResolverConfigEntry RemoveRedirect(ServiceResolverConfigEntry resolver)
    {
        if (!unknown["Redirect"].Any) return resolver;
        Report("removed the redirect; the service now resolves to no instances", unknown["Redirect"].AllNames);
        IEnumerable<string> subsets = (resolver.Subsets ?? SortedMap<ServiceResolverSubset>.Empty).Select(static subset => subset.Key);
        return resolver with
        {
            Redirect = null,
            Failover = null,
            DefaultSubset = EmptySubsetName,
            Subsets = SortedMap<ServiceResolverSubset>.Create(
                subsets.Union([EmptySubsetName]).Select(static name => KeyValuePair.Create(name, s_emptySubset))),
        };
    }

    private ServiceResolverConfigEntry RemoveFailover(ServiceResolverConfigEntry resolver)
    {
        UnknownFields fields = unknown["Failover"];
        if (!fields.Any) return resolver;
        var retained = new List<KeyValuePair<string, ServiceResolverFailover>>();
        foreach ((string subset, ServiceResolverFailover failover) in resolver.Failover!)
        {
            // The wildcard would start to apply to a subset whose own failover is removed.
            if (fields[subset].Any || subset == ConfigEntryKinds.Wildcard)
                Report($"removed the failover for {GoText.Quote(subset)}", fields.AllNames);
            else
                retained.Add(new(subset, failover));
        }

        return resolver with { Failover = retained.Count == 0 ? null : SortedMap<ServiceResolverFailover>.Create(retained) };
    }

    private ServiceConfigEntry RemovePeerOverrides(ServiceConfigEntry defaults)
    {
        if (defaults.UpstreamConfig is not { Overrides: { } overrides } upstreams) return defaults;
        var retained = new List<UpstreamConfig?>();
        for (int i = 0; i < overrides.Count; i++)
        {
            string[] remote = [.. unknown["UpstreamConfig"]["Overrides"][i].Names.Intersect(["Peer", "Partition", "Namespace"])];
            if (remote.Length == 0) retained.Add(overrides[i]);
            else Report($"removed the override for upstream {GoText.Quote(overrides[i]!.Name)}, which is not a local service", remote);
        }

        return defaults with { UpstreamConfig = upstreams with { Overrides = retained } };
    }

    /// <summary>A listener that loses TLS settings would accept plaintext or weaker connections.</summary>
    private IngressGatewayConfigEntry RemoveTlsListeners(IngressGatewayConfigEntry gateway)
    {
        if (gateway.Listeners is not { } listeners) return gateway;
        var retained = new List<IngressListener>();
        for (int i = 0; i < listeners.Count; i++)
        {
            UnknownFields listener = unknown["Listeners"][i];
            string[] tls =
            [
                .. unknown["TLS"].AllNames, .. listener["TLS"].AllNames, .. listener.AllNames.Where(static field => field == "TLS"),
                .. Enumerable.Range(0, listeners[i].Services?.Count ?? 0).SelectMany(each => listener["Services"][each]["TLS"].AllNames),
            ];
            if (tls.Length == 0) retained.Add(listeners[i]);
            else Report($"removed the listener on port {listeners[i].Port}", tls);
        }

        return gateway with { Listeners = retained };
    }

    private void Report(string change, IEnumerable<string> fields) =>
        report.AddChange($"config entry {entry.EntryKind}/{entry.Name}", change, fields);
}
