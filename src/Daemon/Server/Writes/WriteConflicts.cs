using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Daemon.Server.Intentions;
using Consul.Fast.Daemon.Server.Services;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// Finds the records on which a write can conflict with others. They must include every record that its authorization reads. Keys are not
/// among them, because a key's rules do not depend on the state. The requests are not validated yet, and lack their defaults.
/// </summary>
/// <remarks>
/// A write shares a record with others only if it keeps the record's owner, and is allowed only with a permission on that owner. This runs
/// before authorization and under a global lock, so it limits both the number and the length of the names that it looks up.
/// </remarks>
internal readonly struct WriteConflicts(ClusterState state, Authorizer authorizer, RecordClaims claims)
{
    /// <summary>A registration with more checks locks its node, and a transaction with more catalog operations locks the catalog.</summary>
    private const int ItemsMax = 128;

    private static readonly Dictionary<Type, Action<WriteConflicts, object>> Rules = new(
    [
        CreateRule<RegisterRequest>(static (found, request) => found.Add(request)),
        CreateRule<DeregisterRequest>(static (found, request) => found.Add(request)),
        CreateRule<TxnRequest>(static (found, request) => found.Add(request)),
        CreateRule<SessionRequest>(static (found, request) => found.Add(request)),
        CreateRule<CoordinateBatch>(static (found, request) => found.Add(request)),
        CreateRule<ConfigEntryRequest>(static (found, request) => found.Add(request)),
        CreateRule<IntentionRequest>(static (found, request) => found.Add(request)),
        CreateRule<PreparedQueryRequest>(static (found, request) => found.Add(request)),
        CreateRule<TokenSetRequest>(static (found, request) => found.AddAclObject(request.AclToken.AccessorId)),
        CreateRule<TokenDeleteRequest>(static (found, request) => found.AddAclObject(request.TokenId)),
        CreateRule<LogoutRequest>(static (found, request) => found.Add(request)),
        CreateRule<PolicySetRequest>(static (found, request) => found.AddAclObject(request.Policy.Id)),
        CreateRule<PolicyDeleteRequest>(static (found, request) => found.AddAclObject(request.PolicyId)),
        CreateRule<RoleSetRequest>(static (found, request) => found.AddAclObject(request.Role.Id)),
        CreateRule<RoleDeleteRequest>(static (found, request) => found.AddAclObject(request.RoleId)),
        CreateRule<BindingRuleSetRequest>(static (found, request) => found.AddAclObject(request.BindingRule.Id)),
        CreateRule<BindingRuleDeleteRequest>(static (found, request) => found.AddAclObject(request.BindingRuleId)),
    ]);

    public static bool Covers<TRequest>() => Rules.ContainsKey(typeof(TRequest));

    /// <summary>Replaces the claims with those of a request, whose type must be covered.</summary>
    public static void Find(object request, Authorizer authorizer, ClusterState state, RecordClaims claims)
    {
        claims.Clear();
        Rules[request.GetType()](new WriteConflicts(state, authorizer, claims), request);
    }

    private static KeyValuePair<Type, Action<WriteConflicts, object>> CreateRule<TRequest>(Action<WriteConflicts, TRequest> add) =>
        new(typeof(TRequest), (found, request) => add(found, (TRequest)request));

    private static string GetId(NodeService service) => service.Id.Length > 0 ? service.Id : service.Service;

    private static string GetId(HealthCheck check) => check.CheckId.Length > 0 ? check.CheckId : check.Name;

    private static bool IsSet(string verb) => verb is KvsOp.Set or KvsOp.Cas;

    /// <summary>A long name is never looked up or compared. Its write takes an exclusive lock instead.</summary>
    private static bool IsShort(string name) => name.Length <= RecordClaims.NameLengthMax;

    /// <summary>A registration that repeats its node only reads it, so that the services of one node do not wait for each other.</summary>
    private static bool KeepsNode(RegisterRequest request, Node stored) => request.SkipNodeUpdate
        || (request.Node == stored.Name && RegistrationRules.Repeats(request, stored)
            && (request.Locality == stored.Locality || request is { Locality: null, RemovesLocality: false }));

    private void Add(RegisterRequest request)
    {
        Node? stored = request.Checks?.Count > ItemsMax ? null : FindNode(request.Node);
        if (stored is not null && KeepsNode(request, stored)) AddNode(Claim.Read, request.Node);
        else if (Updates(stored, request.Node, request.Id, request.Locality)) AddNode(new(ClaimMode.Update), request.Node);
        else
        {
            // The node's lock covers its services and checks.
            ReplaceNode(request.Node, request.Id);
            return;
        }

        if (request.Service is { } service) AddService(request.Node, GetId(service), service.Service);
        if (request.Check is { } check) AddCheck(request.Node, GetId(check), check);
        for (int i = 0; i < request.Checks?.Count; i++) AddCheck(request.Node, GetId(request.Checks[i]), request.Checks[i]);
    }

    private void Add(DeregisterRequest request)
    {
        if (request.ServiceId.Length > 0) AddService(request.Node, request.ServiceId, name: null);
        else if (request.CheckId.Length > 0) AddCheck(request.Node, request.CheckId, written: null);
        else ReplaceNode(request.Node, id: "");
    }

    private void Add(TxnRequest request)
    {
        for (int i = 0, items = 0; i < request.Ops.Count; i++)
        {
            TxnOp op = request.Ops[i];
            if (op is { Node: null, Service: null, Check: null }) continue;
            if (++items > ItemsMax)
            {
                claims.Add(Claim.Replace, ClaimKind.Catalog, "");
                return;
            }

            if (op.Node is { Verb: not KvsOp.Get, Node: var node })
            {
                bool isUpdate = IsSet(op.Node.Verb) && Updates(FindNode(node.Name), node.Name, node.Id, node.Locality);
                if (isUpdate) AddNode(new(ClaimMode.Update), node.Name);
                else ReplaceNode(node.Name, node.Id);
            }

            if (op.Service is { Verb: not KvsOp.Get } service)
                AddService(service.Node, GetId(service.Service), IsSet(service.Verb) ? service.Service.Service : null);
            if (op.Check is { Verb: not KvsOp.Get, Check: var check })
                AddCheck(check.Node, GetId(check), IsSet(op.Check.Verb) ? check : null);
        }
    }

    /// <summary>A stored session never changes its node, so destroying it conflicts with nothing.</summary>
    private void Add(SessionRequest request)
    {
        if (request.Op == SessionRequest.Create) AddNode(Claim.Read, request.Session.Node);
    }

    private void Add(CoordinateBatch batch)
    {
        foreach (Coordinate coordinate in batch.Coordinates) AddNode(Claim.Read, coordinate.Node);
    }

    private void Add(ConfigEntryRequest request)
    {
        IConfigEntry entry = request.Entry;
        string name = ConfigEntryKinds.GetDeclaration(entry.EntryKind).SingletonName ?? entry.Name;
        // Unless the mesh allows the permissive mode, it is valid only while the stored entry has it.
        bool needsStored = ProxySettingsRules.IsPermissive(entry)
            && state.ConfigEntry(ConfigEntryKinds.Mesh, ConfigEntryKinds.Mesh, watches: null).Value
                is not MeshConfigEntry { AllowEnablingPermissiveMutualTls: true };
        if (needsStored) claims.Add(Claim.Replace, ClaimKind.ConfigEntry, name, entry.EntryKind);
        else AddEntry(entry.EntryKind, name);
    }

    /// <summary>The state machine changes the destination's entry, so concurrent intentions do not overwrite each other.</summary>
    private void Add(IntentionRequest request)
    {
        if (request.Intention is { } intention)
            AddEntry(ConfigEntryKinds.ServiceIntentions, IntentionChange.FindDestination(state, intention));
    }

    /// <summary>A deletion is exclusive, because an update that is authorized meanwhile would create the query again.</summary>
    private void Add(PreparedQueryRequest request)
    {
        if (request.Query is not { Id.Length: > 0 } query) return;
        bool keepsOwner = request.Op == PreparedQueryRequest.Update && IsShort(query.Id) && IsShort(query.Name)
            && state.PreparedQuery(query.Id, watches: null).Value is { } stored && stored.Name == query.Name
            && PreparedQueryAuthorization.IsNamed(stored) == PreparedQueryAuthorization.IsNamed(query);
        claims.Add(keepsOwner ? new(ClaimMode.Update) : Claim.Replace, ClaimKind.PreparedQuery, query.Id);
    }

    private void Add(LogoutRequest request)
    {
        if (IsShort(request.Token)) AddAclObject(state.AclTokenBySecret(request.Token, watches: null).Value?.AccessorId);
    }

    /// <summary>
    /// These writes share no lock. An update could create an object again that is being deleted, or use a permission that is being removed
    /// from the object to put it back.
    /// </summary>
    private void AddAclObject(string? id)
    {
        if (id is { Length: > 0 }) claims.Add(Claim.Replace, ClaimKind.AclObject, id);
    }

    /// <summary>An entry's owner is the exact spelling of its name, on which every write needs permission.</summary>
    private void AddEntry(string kind, string name)
    {
        bool keepsOwner = IsShort(name) && (state.ConfigEntry(kind, name, watches: null).Value?.Name ?? name) == name;
        claims.Add(keepsOwner ? new(ClaimMode.Write, name) : Claim.Replace, ClaimKind.ConfigEntry, name, kind);
    }

    private Node? FindNode(string name) => IsShort(name) ? state.FindNodeByName(name) : null;

    /// <summary>The locality counts like the name and ID, because a registration that omits it copies it from the stored node.</summary>
    private bool Updates(Node? stored, string name, string id, Locality? locality) =>
        stored is not null && (stored.Name, stored.Id, stored.Locality) == (name, id, locality)
        && authorizer.MayWrite(AccessResource.Node, name);

    private void AddNode(Claim claim, string name)
    {
        claims.Add(Claim.Read, ClaimKind.Catalog, "");
        claims.Add(claim, ClaimKind.Node, name);
    }

    /// <summary>A node that takes the ID of another node deletes that node.</summary>
    private void ReplaceNode(string name, string id)
    {
        AddNode(Claim.Replace, name);
        if (id.Length == 0 || !IsShort(id)) return;
        claims.Add(Claim.Replace, ClaimKind.NodeId, id);
        if (state.FindNodeById(id) is { } holder) AddNode(Claim.Replace, holder.Name);
    }

    /// <summary>An instance's owner is its service name.</summary>
    /// <param name="name">The service that the instance is to belong to; null to delete the instance.</param>
    private void AddService(string node, string id, string? name)
    {
        bool isShort = IsShort(node) && IsShort(id);
        AddNode(isShort ? Claim.Read : Claim.Replace, node);
        if (!isShort) return;
        string? stored = state.NodeService(node, id)?.Service, owner = name ?? stored;
        // The ACL check of a deletion may pass without a permission on the owner.
        bool keepsOwner = owner is not null && IsShort(owner) && (stored ?? owner) == owner
            && (name is not null || authorizer.MayWrite(AccessResource.Service, owner));
        ClaimMode mode = stored == name ? ClaimMode.Update : ClaimMode.Write;
        claims.Add(keepsOwner ? new(mode, owner!) : Claim.Replace, ClaimKind.Service, id, node);
    }

    /// <summary>A check's owner is its instance, or its node if it has no instance.</summary>
    /// <param name="written">Null to delete the check.</param>
    private void AddCheck(string node, string id, HealthCheck? written)
    {
        bool isShort = IsShort(node) && IsShort(id);
        AddNode(isShort ? Claim.Read : Claim.Replace, node);
        if (!isShort) return;
        string? stored = state.NodeCheck(node, id)?.ServiceId, owner = written?.ServiceId ?? stored;
        // Without a permission on the owner, a node's writer may write the check only to change the stored status.
        bool keepsOwner = owner is not null && IsShort(owner) && (stored ?? owner) == owner && MayWriteOwner(node, owner);
        claims.Add(keepsOwner ? new(ClaimMode.Write, owner!) : Claim.Replace, ClaimKind.Check, id, node);
        if (stored is { Length: > 0 }) claims.Add(Claim.Read, ClaimKind.Service, stored, node);
        if (owner is { Length: > 0 }) claims.Add(Claim.Read, ClaimKind.Service, owner, node);
    }

    private bool MayWriteOwner(string node, string serviceId) => serviceId.Length == 0
        ? new CatalogAuthorization(authorizer, state).MayWriteNode(node)
        : state.NodeService(node, serviceId) is { Service: var name } && IsShort(name) && authorizer.MayWrite(AccessResource.Service, name);
}
