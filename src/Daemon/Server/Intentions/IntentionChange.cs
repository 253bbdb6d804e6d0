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
/// The result of validating an intention request: a mutation that writes or deletes a source of a config entry, or an error.
/// </summary>
/// <param name="Id">The intention's ID, if it is addressed by ID.</param>
/// <param name="IsNoOp">Whether the mutation deletes an intention that is not stored.</param>
internal readonly record struct IntentionChange(IntentionMutation? Mutation, string Id = "", string? Error = null, bool IsNoOp = false)
{
    private const string NoNamespaces = "Namespaces is a Consul Enterprise feature";

    /// <param name="now">The timestamp of the change. It is fixed here so that all servers apply the same value.</param>
    public static IntentionChange From(ClusterState state, Authorizer authorizer, IntentionRequest request, GoTime now)
    {
        Intention intention = request.Intention ?? new Intention();
        // Agents that do not know peers send the first part of "peer:east/web" as the namespace.
        bool hasPeer = intention.SourcePeer.Length > 0
            || intention.SourceNamespace.StartsWith(IntentionMethods.PeerPrefix, StringComparison.Ordinal);
        if (hasPeer || intention.Jwt is not null)
        {
            return Reject(
                $"{ConfigEntryMethods.InvalidPrefix}{(hasPeer ? "a source with a peer" : "JWT")} can be changed only in the "
                + "service-intentions config entry");
        }

        if (intention.SourceNamespace.Length == 0) intention = intention with { SourceNamespace = Intention.DefaultNamespace };
        if (intention.DestinationNamespace.Length == 0) intention = intention with { DestinationNamespace = Intention.DefaultNamespace };
        return request.Op switch
        {
            IntentionRequest.Create => Create(state, authorizer, intention, now),
            IntentionRequest.Update => Update(state, authorizer, intention, now),
            IntentionRequest.Upsert => Upsert(state, authorizer, intention),
            IntentionRequest.Delete when intention.Id.Length == 0 => Delete(state, authorizer, intention),
            IntentionRequest.Delete => DeleteById(state, authorizer, intention.Id),
            _ => Reject($"Invalid Intention operation: {request.Op}"),
        };
    }

    /// <summary>Looks up an intention by ID. Returns an error if the ID is malformed.</summary>
    public static (Intention? Found, string? Error) Find(ClusterState state, string id)
    {
        if (UuidText.Check(id) is not { } malformed) return (state.IntentionById(id, watches: null).Value, null);
        string table = state.HasIntentionEntries(watches: null) ? "config entry" : "intention";
        return (null, $"failed {table} lookup: index error: {malformed}");
    }

    /// <summary>Returns the name of the config entry that a request's intention selects, by its ID or by its destination.</summary>
    public static string FindDestination(ClusterState state, Intention intention) =>
        ((intention.Id.Length > 0 ? Find(state, intention.Id).Found : null) ?? intention).DestinationName;

    private static IntentionChange Create(ClusterState state, Authorizer authorizer, Intention intention, GoTime now)
    {
        if (!MayWrite(state, authorizer, intention)) return Reject(AccessErrors.PermissionDenied);
        if (intention.Id.Length > 0) return Reject("ID must be empty when creating a new intention");
        string id;
        do id = Guid.NewGuid().ToString();
        while (state.IntentionById(id, watches: null).Value is not null);
        return Written(intention with { Id = id }, mutationId: "", now);
    }

    private static IntentionChange Update(ClusterState state, Authorizer authorizer, Intention intention, GoTime now)
    {
        (Intention? stored, string? error) = Find(state, intention.Id);
        if (error is not null) return Reject($"Intention lookup failed: {error}");
        if (stored is null) return Reject($"Cannot modify non-existent intention: '{intention.Id}'");
        if (!IntentionAuthorization.MayWrite(authorizer, stored)) return Reject(AccessErrors.PermissionDenied);
        return stored.DestinationName == intention.DestinationName
            ? Written(intention, intention.Id, now)
            : Reject("Cannot modify DestinationNS or DestinationName for an intention once it exists.");
    }

    private static IntentionChange Written(Intention intention, string mutationId, GoTime now)
    {
        if (intention.SourceType.Length == 0) intention = intention with { SourceType = SourceIntention.Consul };
        string? foreign = ValidateNamespace("source", intention.SourceNamespace)
            ?? ValidateNamespace("destination", intention.DestinationNamespace);
        if (foreign is not null) return Reject(foreign);
        if (LegacyIntentionRules.Check(intention) is { Count: > 0 } errors) return Reject(ErrorList.Format(errors));
        SourceIntention source = IntentionList.GetSource(intention with { CreatedAt = now, UpdatedAt = now }, isLegacy: true);
        ServiceName destination = mutationId.Length == 0 ? new ServiceName(intention.DestinationName) : ServiceName.None;
        return new IntentionChange(new IntentionMutation(mutationId, destination, ServiceName.None, source), intention.Id);
    }

    private static IntentionChange Upsert(ClusterState state, Authorizer authorizer, Intention intention)
    {
        if (intention.Id.Length > 0) return Reject("ID must not be specified");
        if (!MayWrite(state, authorizer, intention)) return Reject(AccessErrors.PermissionDenied);
        IConfigEntry? entry = FindEntry(state, intention);
        if (intention.Meta is { Count: > 0 } meta)
        {
            // Meta belongs to the whole config entry. A client that read it with an intention may send it back unchanged.
            if (entry is null) return Reject("Meta must not be specified");
            if (!SortedMap<string>.Same(entry.Meta, meta))
                return Reject("Meta must not be specified, or should be unchanged during an update.");
            intention = intention with { Meta = null };
        }

        SourceIntention source = IntentionList.GetSource(intention, isLegacy: false);
        return EnvoyEntryRules.Check(new ServiceIntentionsConfigEntry { Sources = [source] }, entry) is { } invalid
            ? Reject(invalid) : new IntentionChange(Named(intention, source));
    }

    private static IntentionChange Delete(ClusterState state, Authorizer authorizer, Intention intention)
    {
        if (!MayWrite(state, authorizer, intention)) return Reject(AccessErrors.PermissionDenied);
        var missing = new List<string>();
        if (intention.SourceName.Length == 0) missing.Add("SourceName is missing");
        if (intention.DestinationName.Length == 0) missing.Add("DestinationName is missing");
        if (missing.Count > 0) return Reject($"Intention lookup failed: {ErrorList.Format(missing)}");
        Intention? stored = state.IntentionBetween(intention.SourceName, intention.DestinationName, watches: null).Value;
        return new IntentionChange(Named(intention, value: null), IsNoOp: stored is null);
    }

    private static IntentionChange DeleteById(ClusterState state, Authorizer authorizer, string id)
    {
        (Intention? stored, string? error) = Find(state, id);
        if (error is not null) return Reject($"Intention lookup failed: {error}");
        if (stored is null) return Reject($"Cannot delete non-existent intention: '{id}'");
        return IntentionAuthorization.MayWrite(authorizer, stored)
            ? new IntentionChange(new IntentionMutation(id, ServiceName.None, ServiceName.None, Value: null), id)
            : Reject(AccessErrors.PermissionDenied);
    }

    /// <summary>The destination selects its entry in any case, so the caller also needs permission on the stored name.</summary>
    private static bool MayWrite(ClusterState state, Authorizer authorizer, Intention intention) =>
        IntentionAuthorization.MayWrite(authorizer, intention)
        && (FindEntry(state, intention) is not { } stored || ConfigEntryAuthorization.MayWrite(authorizer, stored));

    private static IConfigEntry? FindEntry(ClusterState state, Intention intention) =>
        state.ConfigEntry(ConfigEntryKinds.ServiceIntentions, intention.DestinationName, watches: null).Value;

    private static IntentionMutation Named(Intention intention, SourceIntention? value) =>
        new(Id: "", new ServiceName(intention.DestinationName), new ServiceName(intention.SourceName), value);

    /// <summary>Returns an error for any namespace but the default namespace, otherwise null.</summary>
    /// <param name="side">The name of the field in the error message.</param>
    public static string? ValidateNamespace(string side, string name) => IsOwn(name) ? null
        : side is "source" or "destination" ? $"Invalid {side} namespace {GoText.Quote(name)}: {NoNamespaces}"
        : $"Invalid {side} {GoText.Quote(name)}: {NoNamespaces}";

    private static bool IsOwn(string name) =>
        name.Length == 0 || name.Equals(Intention.DefaultNamespace, StringComparison.OrdinalIgnoreCase);

    private static IntentionChange Reject(string error) => new(Mutation: null, Error: error);
}
