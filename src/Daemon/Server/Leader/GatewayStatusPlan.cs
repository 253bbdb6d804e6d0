using Consul.Fast.Daemon.Envoy.ApiGateways;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>Compares the stored statuses and <c>bound-api-gateway</c> entries with the result of binding. A pure function.</summary>
internal static class GatewayStatusPlan
{
    /// <summary>Returns the writes that bring the state up to date. Each is conditional, so it fails if its entry has changed.</summary>
    /// <param name="now">The transition time of the conditions that change.</param>
    /// <param name="watches">Receives everything that the result depends on.</param>
    public static IReadOnlyList<ConfigEntryRequest> FindWrites(ClusterState state, GoTime now, WatchSet? watches)
    {
        GatewayBindings bindings = GatewayBinder.Bind(
            [.. state.ConfigEntries(ConfigEntryKinds.ApiGateway, watches).Value.Cast<ApiGatewayConfigEntry>()],
            state.ConfigEntries([ConfigEntryKinds.HttpRoute, ConfigEntryKinds.TcpRoute], watches).Value.Cast<IGatewayRoute>(),
            new StateBindingSource(state, watches));
        Dictionary<string, BoundApiGatewayConfigEntry> stored = state.ConfigEntries(ConfigEntryKinds.BoundApiGateway, watches).Value
            .Cast<BoundApiGatewayConfigEntry>().ToDictionary(static entry => entry.Name.ToLowerInvariant());
        List<ConfigEntryRequest?> writes = [];
        foreach (BoundGateway gateway in bindings.Gateways)
        {
            // The status comes first, because it makes Consul's agents close a listener whose routes conflict.
            stored.Remove(gateway.Entry.Name.ToLowerInvariant(), out BoundApiGatewayConfigEntry? previous);
            writes.Add(UpdateStatus(gateway.Entry, gateway.Conditions, now));
            writes.Add(Replace(previous, CreateEntry(gateway)));
        }

        writes.AddRange(stored.Values.Select(Retire));
        writes.AddRange(bindings.Routes.Select(route => UpdateStatus(route.Entry, route.Conditions, now)));
        return [.. writes.OfType<ConfigEntryRequest>()];
    }

    private static ConfigEntryRequest? UpdateStatus(IStatusEntry entry, IReadOnlyList<StatusCondition> conditions, GoTime now)
    {
        IReadOnlyList<StatusCondition> stored = entry.Status.Conditions ?? [];
        StatusCondition[] updated =
        [
            .. conditions.Select(condition => stored.FirstOrDefault(old => old with { LastTransitionTime = null } == condition)
                ?? condition with { LastTransitionTime = now }),
        ];
        return updated.SequenceEqual(stored) ? null
            : new() { Op = ConfigEntryRequest.UpsertWithStatusCas, Entry = entry.WithStatus(new() { Conditions = updated }) };
    }

    private static BoundApiGatewayConfigEntry CreateEntry(BoundGateway gateway) => new()
    {
        Kind = ConfigEntryKinds.BoundApiGateway,
        Name = gateway.Entry.Name,
        Listeners =
        [
            .. gateway.Listeners.Select(static listener => new BoundApiGatewayListener
            {
                Name = listener.Definition.Name,
                Routes = ToReferences(listener.Routes),
                Certificates = ToReferences([.. listener.Certificates.Select(static certificate => certificate.Entry)]),
            }),
        ],
    };

    private static ResourceReference[]? ToReferences(IReadOnlyList<IConfigEntry> entries) => entries.Count == 0
        ? null : [.. entries.Select(static entry => new ResourceReference { Kind = entry.EntryKind, Name = entry.Name })];

    private static ConfigEntryRequest? Replace(BoundApiGatewayConfigEntry? stored, BoundApiGatewayConfigEntry entry) =>
        stored is not null && ConfigEntryRules.Same(stored, entry)
            ? null : new() { Op = ConfigEntryRequest.UpsertCas, Entry = entry.WithIndexes(0, stored?.ModifyIndex ?? 0) };

    /// <summary>Consul's agents ignore the deletion of an entry, so its routes are removed first, and the next plan deletes it.</summary>
    private static ConfigEntryRequest Retire(BoundApiGatewayConfigEntry stored) =>
        Replace(stored, stored with { Listeners = stored.Listeners?.Select(static each => each with { Routes = null }).ToArray() })
        ?? new() { Op = ConfigEntryRequest.DeleteCas, Entry = stored };

    private sealed class StateBindingSource(ClusterState state, WatchSet? watches) : IBindingSource
    {
        /// <summary>A chain's protocol is the same in every datacenter.</summary>
        private const string AnyDatacenter = "dc1";

        public IConfigEntry? FindCertificate(ResourceReference reference) =>
            state.ConfigEntry(reference.Kind, reference.Name, watches).Value;

        public string? FindProtocol(string service) =>
            state.DiscoveryChain(new(service, AnyDatacenter, AnyDatacenter, TrustDomain: ""), watches).Value.Chain?.Protocol;
    }
}
