using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Jwt;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Schema;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Envoy.Validation;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Rbac;

/// <summary>Makes inbound filter chains enforce the intentions of one destination.</summary>
internal sealed class IntentionEnforcer(IMeshSnapshot snapshot, InboundAccess access, MeshConfigEntry? mesh, EnvoyVersion version)
{
    private readonly JwtProviders _providers = new(snapshot);

    /// <summary>The JWT providers of the HTTP rules. The caller adds their clusters.</summary>
    public IReadOnlyList<JwtProviderConfigEntry> Providers => _providers.FindAll(EnforcedIntentions);

    /// <summary>Whether paths and headers are normalized only if a permission depends on them.</summary>
    public bool NormalizesOnDemand { get; init; }

    private RbacRules Rules => new(snapshot.Agent.IntentionsAllowByDefault, _providers, access.Peers, version)
    {
        DeniesAnySlashes = mesh?.Http?.Incoming?.RequestNormalization is not { InsecureDisablePathNormalization: true },
    };

    /// <summary>The services of a peer to which the destination is not exported cannot connect, so their intentions are left out.</summary>
    private IEnumerable<Intention> EnforcedIntentions => access.Intentions
        .Where(intention => intention.SourcePeer.Length == 0 || access.Peers.Find(intention.SourcePeer) is not null)
        .Select(DenyIfUnenforceable);

    /// <summary>Puts an RBAC filter before the other filters. A chain without a connection manager gets the network filter.</summary>
    /// <param name="isHttp">Whether the destination's protocol is HTTP, HTTP/2 or gRPC.</param>
    public void Protect(JsonObject filterChain, bool isHttp)
    {
        if (isHttp && ListenerJson.FindConnectionManager(filterChain) is { } manager) ProtectRequests(manager, BuildRules(isHttp: true));
        else Insert(filterChain, "filters", RbacFilters.CreateNetworkFilter(BuildRules(isHttp: false)));
    }

    /// <summary>
    /// Inserts an RBAC filter whose rules arrive separately. The HTTP filter denies everything unless the virtual host overrides its rules.
    /// </summary>
    public void ProtectDynamically(JsonObject filterChain, JsonObject configSource)
    {
        if (ListenerJson.FindConnectionManager(filterChain) is { } manager) ProtectRequests(manager, rules: []);
        else Insert(filterChain, "filters", RbacFilters.CreateDiscoveredFilter(configSource));
    }

    public JsonObject BuildRules(bool isHttp)
    {
        foreach (Intention intention in access.Intentions)
        {
            if (!isHttp && intention is { Jwt: not null, Action: SourceIntention.Allow })
                WarnOfDenial(intention, "a JWT can be verified only if the protocol is http, http2 or grpc");
        }

        return Rules.Build(EnforcedIntentions, isHttp);
    }

    /// <summary>Returns what the result of <see cref="BuildRules"/> allows.</summary>
    public AccessSummary Summarize(bool isHttp) => Rules.Summarize(EnforcedIntentions, isHttp);

    /// <summary>Returns whom a filter chain admits after <see cref="Protect"/>.</summary>
    public ChainAccess Describe(IndexedCARoots roots, bool isHttp) => new(
        Summarize(isHttp),
        [.. roots.Roots.Select(static root => root.RootCert), .. access.Peers.Items.SelectMany(static peer => peer.Roots)],
        isHttp ? Providers : []);

    private void ProtectRequests(JsonObject manager, JsonObject rules)
    {
        List<JsonObject> filters = [RbacFilters.CreateHttpFilter(rules)];
        if (Providers is [_, ..] providers) filters.Insert(0, JwtFilter.Create(providers));
        Insert(manager, "http_filters", filters);
        // The filters of an upgrade replace the connection manager's filters.
        foreach (JsonObject upgrade in ListenerJson.GetItems(manager, "upgrade_configs"))
        {
            if (upgrade["filters"] is JsonArray { Count: > 0 })
                Insert(upgrade, "filters", filters.Select(static filter => filter.DeepClone().AsObject()));
        }

        IEnumerable<IntentionHttpPermission> conditions = EnforcedIntentions.SelectMany(static intention => intention.Permissions ?? [])
            .Select(static permission => permission.Http).OfType<IntentionHttpPermission>();
        if (!NormalizesOnDemand || conditions.Any(DependsOnPath)) ConnectionManagers.NormalizeRequests(manager, mesh);
        else if (conditions.Any(static http => http.Header is { Count: > 0 })) ConnectionManagers.NormalizeHeaders(manager, mesh);
    }

    /// <summary>The prefix <c>/</c> matches every request, however its path is spelled.</summary>
    private static bool DependsOnPath(IntentionHttpPermission http) => http is not { PathExact: "", PathPrefix: "" or "/", PathRegex: "" }
        || (http.Header ?? []).Any(static header => header.Name.Equals(":path", StringComparison.OrdinalIgnoreCase));

    /// <summary>As in Consul, only the gRPC filters stay ahead of RBAC, so that they also count and translate denied requests.</summary>
    private static void Insert(JsonObject message, string field, params IEnumerable<JsonObject> filters)
    {
        int position = ListenerJson.GetItems(message, field).TakeWhile(IsGrpcFilter).Count();
        foreach (JsonObject filter in filters) (message[field] ??= new JsonArray()).AsArray().Insert(position++, filter);
    }

    private static bool IsGrpcFilter(JsonObject filter) => ProtoJson.GetMessageName(filter["typed_config"])
        is "envoy.extensions.filters.http.grpc_stats.v3.FilterConfig" or "envoy.extensions.filters.http.grpc_http1_bridge.v3.Config";

    /// <summary>A value that Envoy rejects would block the whole listener, and with it the intentions of every other source.</summary>
    private Intention DenyIfUnenforceable(Intention intention)
    {
        string? reason = JwtValues.FindProblems(intention.Jwt).Concat(EnvoyValues.FindProblems(intention.Permissions)).FirstOrDefault();
        if (reason is null) return intention;
        WarnOfDenial(intention, reason);
        return intention with { Action = SourceIntention.Deny, Permissions = null, Jwt = null };
    }

    private void WarnOfDenial(Intention intention, string reason) => snapshot.Warn(
        $"the intention from {GoText.Quote(intention.SourceName)} to {GoText.Quote(intention.DestinationName)} "
        + $"denies all requests, because {reason}");
}
