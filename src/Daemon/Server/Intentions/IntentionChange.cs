using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Envoy.Validation;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Intentions;

/// <summary>
/// The result of validating an intention request: a mutation that writes or deletes a source of a config entry, no mutation if the request
/// is a no-op, or an error.
/// </summary>
/// <param name="Id">The intention's ID, if it is addressed by ID.</param>
internal readonly record struct IntentionChange(IntentionMutation? Mutation, string Id = "", string? Error = null)
{
    private const string NoNamespaces = "Namespaces is a Consul Enterprise feature";

    /// <param name="now">The timestamp of the change. It is fixed here so that all servers apply the same value.</param>
    public static IntentionChange Of(ClusterState state, Authorizer rights, IntentionRequest request, GoTime now)
    {
        Intention asked = request.Intention ?? new Intention();
        // Agents that do not know peers send the first part of "peer:east/web" as the namespace.
        bool hasPeer = asked.SourcePeer.Length > 0
            || asked.SourceNamespace.StartsWith(IntentionMethods.PeerPrefix, StringComparison.Ordinal);
        if (hasPeer || asked.Jwt is not null)
        {
            return Refuse(
                $"{ConfigEntryMethods.InvalidPrefix}{(hasPeer ? "a source with a peer" : "JWT")} can be changed only in the "
                + "service-intentions config entry");
        }

        if (asked.SourceNamespace.Length == 0) asked = asked with { SourceNamespace = Intention.DefaultNamespace };
        if (asked.DestinationNamespace.Length == 0) asked = asked with { DestinationNamespace = Intention.DefaultNamespace };
        return request.Op switch
        {
            IntentionRequest.Create => Create(state, rights, asked, now),
            IntentionRequest.Update => Update(state, rights, asked, now),
            IntentionRequest.Upsert => Upsert(state, rights, asked),
            IntentionRequest.Delete when asked.Id.Length == 0 => Delete(state, rights, asked),
            IntentionRequest.Delete => DeleteById(state, rights, asked.Id),
            _ => Refuse($"Invalid Intention operation: {request.Op}"),
        };
    }

    /// <summary>Looks up an intention by ID. Returns an error if the ID is malformed.</summary>
    public static (Intention? Found, string? Fault) Find(ClusterState state, string id)
    {
        if (UuidText.Check(id) is not { } malformed) return (state.IntentionById(id, watches: null).Value, null);
        string table = state.HasIntentionEntries(watches: null) ? "config entry" : "intention";
        return (null, $"failed {table} lookup: index error: {malformed}");
    }

    private static IntentionChange Create(ClusterState state, Authorizer rights, Intention asked, GoTime now)
    {
        if (!IntentionAuthorization.MayWrite(rights, asked)) return Refuse(AccessErrors.PermissionDenied);
        if (asked.Id.Length > 0) return Refuse("ID must be empty when creating a new intention");
        string id;
        do id = Guid.NewGuid().ToString();
        while (state.IntentionById(id, watches: null).Value is not null);
        return Written(asked with { Id = id }, mutationId: "", now);
    }

    private static IntentionChange Update(ClusterState state, Authorizer rights, Intention asked, GoTime now)
    {
        (Intention? stored, string? fault) = Find(state, asked.Id);
        if (fault is not null) return Refuse($"Intention lookup failed: {fault}");
        if (stored is null) return Refuse($"Cannot modify non-existent intention: '{asked.Id}'");
        if (!IntentionAuthorization.MayWrite(rights, stored)) return Refuse(AccessErrors.PermissionDenied);
        return stored.DestinationName == asked.DestinationName
            ? Written(asked, asked.Id, now)
            : Refuse("Cannot modify DestinationNS or DestinationName for an intention once it exists.");
    }

    private static IntentionChange Written(Intention asked, string mutationId, GoTime now)
    {
        if (asked.SourceType.Length == 0) asked = asked with { SourceType = SourceIntention.Consul };
        string? foreign = RefuseNamespace("source", asked.SourceNamespace) ?? RefuseNamespace("destination", asked.DestinationNamespace);
        if (foreign is not null) return Refuse(foreign);
        if (LegacyIntentionRules.Check(asked) is { Count: > 0 } faults) return Refuse(ErrorList.Format(faults));
        SourceIntention source = IntentionList.SourceOf(asked with { CreatedAt = now, UpdatedAt = now }, isLegacy: true);
        ServiceName destination = mutationId.Length == 0 ? new ServiceName(asked.DestinationName) : ServiceName.None;
        return new IntentionChange(new IntentionMutation(mutationId, destination, ServiceName.None, source), asked.Id);
    }

    private static IntentionChange Upsert(ClusterState state, Authorizer rights, Intention asked)
    {
        if (asked.Id.Length > 0) return Refuse("ID must not be specified");
        if (!IntentionAuthorization.MayWrite(rights, asked)) return Refuse(AccessErrors.PermissionDenied);
        IConfigEntry? entry = state.ConfigEntry(ConfigEntryKinds.ServiceIntentions, asked.DestinationName, watches: null).Value;
        if (asked.Meta is { Count: > 0 } meta)
        {
            // Meta belongs to the whole config entry. A client that read it with an intention may send it back unchanged.
            if (entry is null) return Refuse("Meta must not be specified");
            if (!SortedMap<string>.Same(entry.Meta, meta))
                return Refuse("Meta must not be specified, or should be unchanged during an update.");
            asked = asked with { Meta = null };
        }

        SourceIntention source = IntentionList.SourceOf(asked, isLegacy: false);
        return EnvoyEntryRules.Check(new ServiceIntentionsConfigEntry { Sources = [source] }, entry) is { } invalid
            ? Refuse(invalid) : new IntentionChange(Named(asked, source));
    }

    private static IntentionChange Delete(ClusterState state, Authorizer rights, Intention asked)
    {
        if (!IntentionAuthorization.MayWrite(rights, asked)) return Refuse(AccessErrors.PermissionDenied);
        var missing = new List<string>();
        if (asked.SourceName.Length == 0) missing.Add("SourceName is missing");
        if (asked.DestinationName.Length == 0) missing.Add("DestinationName is missing");
        if (missing.Count > 0) return Refuse($"Intention lookup failed: {ErrorList.Format(missing)}");
        Intention? stored = state.IntentionBetween(asked.SourceName, asked.DestinationName, watches: null).Value;
        return new IntentionChange(stored is null ? null : Named(asked, value: null));
    }

    private static IntentionChange DeleteById(ClusterState state, Authorizer rights, string id)
    {
        (Intention? stored, string? fault) = Find(state, id);
        if (fault is not null) return Refuse($"Intention lookup failed: {fault}");
        if (stored is null) return Refuse($"Cannot delete non-existent intention: '{id}'");
        return IntentionAuthorization.MayWrite(rights, stored)
            ? new IntentionChange(new IntentionMutation(id, ServiceName.None, ServiceName.None, Value: null), id)
            : Refuse(AccessErrors.PermissionDenied);
    }

    private static IntentionMutation Named(Intention asked, SourceIntention? value) =>
        new(Id: "", new ServiceName(asked.DestinationName), new ServiceName(asked.SourceName), value);

    /// <summary>Returns an error for any namespace but the default namespace, otherwise null.</summary>
    /// <param name="side">The name of the field in the error message.</param>
    public static string? RefuseNamespace(string side, string name) => IsOwn(name) ? null
        : side is "source" or "destination" ? $"Invalid {side} namespace {GoText.Quote(name)}: {NoNamespaces}"
        : $"Invalid {side} {GoText.Quote(name)}: {NoNamespaces}";

    private static bool IsOwn(string name) =>
        name.Length == 0 || name.Equals(Intention.DefaultNamespace, StringComparison.OrdinalIgnoreCase);

    private static IntentionChange Refuse(string error) => new(Mutation: null, Error: error);
}
