using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server.Intentions;
using Consul.Fast.Daemon.Server.Services;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// Finds the records on which a write can conflict with others. They must include every record that its authorization reads. Keys are not
/// among them, because a key's rules do not depend on the state. The requests are not validated yet, and lack their defaults.
/// </summary>
internal readonly struct WriteConflicts(ClusterState state, RecordClaims claims)
{
    private static readonly Dictionary<Type, Action<WriteConflicts, object>> Rules = new(
    [
        CreateRule<RegisterRequest>(static (found, request) => found.Add(request)),
        CreateRule<DeregisterRequest>(static (found, request) => found.Add(request)),
        CreateRule<TxnRequest>(static (found, request) => found.Add(request)),
        CreateRule<SessionRequest>(static (found, request) => found.Add(request)),
        CreateRule<CoordinateBatch>(static (found, request) => found.Add(request)),
        CreateRule<ConfigEntryRequest>(static (found, request) => found.Add(request)),
        CreateRule<IntentionRequest>(static (found, request) => found.Add(request)),
        CreateRule<PreparedQueryRequest>(static (found, request) => found.AddId(ClaimKind.PreparedQuery, request.Query?.Id)),
        // An update that is validated while its object is being deleted would create the object again.
        CreateRule<TokenSetRequest>(static (found, request) => found.AddId(ClaimKind.AclObject, request.AclToken.AccessorId)),
        CreateRule<TokenDeleteRequest>(static (found, request) => found.AddId(ClaimKind.AclObject, request.TokenId)),
        CreateRule<LogoutRequest>(static (found, request) => found.Add(request)),
        CreateRule<PolicySetRequest>(static (found, request) => found.AddId(ClaimKind.AclObject, request.Policy.Id)),
        CreateRule<PolicyDeleteRequest>(static (found, request) => found.AddId(ClaimKind.AclObject, request.PolicyId)),
        CreateRule<RoleSetRequest>(static (found, request) => found.AddId(ClaimKind.AclObject, request.Role.Id)),
        CreateRule<RoleDeleteRequest>(static (found, request) => found.AddId(ClaimKind.AclObject, request.RoleId)),
        CreateRule<BindingRuleSetRequest>(static (found, request) => found.AddId(ClaimKind.AclObject, request.BindingRule.Id)),
        CreateRule<BindingRuleDeleteRequest>(static (found, request) => found.AddId(ClaimKind.AclObject, request.BindingRuleId)),
    ]);

    public static bool Covers<TRequest>() => Rules.ContainsKey(typeof(TRequest));

    /// <summary>Replaces the claims with those of a request, whose type must be covered.</summary>
    public static void Find(object request, ClusterState state, RecordClaims claims)
    {
        claims.Clear();
        Rules[request.GetType()](new WriteConflicts(state, claims), request);
    }

    private static KeyValuePair<Type, Action<WriteConflicts, object>> CreateRule<TRequest>(Action<WriteConflicts, TRequest> add) =>
        new(typeof(TRequest), (found, request) => add(found, (TRequest)request));

    private static string GetId(NodeService service) => service.Id.Length > 0 ? service.Id : service.Service;

    private static string GetId(HealthCheck check) => check.CheckId.Length > 0 ? check.CheckId : check.Name;

    private static bool IsSet(string verb) => verb is KvsOp.Set or KvsOp.Cas;

    /// <summary>A registration that repeats its node only reads it, so that the services of one node do not wait for each other.</summary>
    private void Add(RegisterRequest request)
    {
        bool keepsNode = state.FindNodeByName(request.Node) is { } node
            && (request.SkipNodeUpdate || (request.Node == node.Name && RegistrationRules.Repeats(request, node)));
        if (keepsNode) claims.Add(ClaimMode.Read, ClaimKind.Node, request.Node);
        else AddNode(request.Node, request.Id);
        if (request.Service is { } service) AddService(request.Node, GetId(service), service.Service);
        if (request.Check is { } check) AddCheck(request.Node, GetId(check), check);
        for (int i = 0; i < request.Checks?.Count; i++) AddCheck(request.Node, GetId(request.Checks[i]), request.Checks[i]);
    }

    private void Add(DeregisterRequest request)
    {
        if (request.ServiceId.Length > 0) AddService(request.Node, request.ServiceId, name: null);
        else if (request.CheckId.Length > 0) AddCheck(request.Node, request.CheckId, written: null);
        else AddNode(request.Node, id: "");
    }

    private void Add(TxnRequest request)
    {
        for (int i = 0; i < request.Ops.Count; i++)
        {
            TxnOp op = request.Ops[i];
            if (op.Node is { Verb: not KvsOp.Get, Node: var node }) AddNode(node.Name, node.Id);
            if (op.Service is { Verb: not KvsOp.Get } service)
                AddService(service.Node, GetId(service.Service), IsSet(service.Verb) ? service.Service.Service : null);
            if (op.Check is { Verb: not KvsOp.Get, Check: var check })
                AddCheck(check.Node, GetId(check), IsSet(op.Check.Verb) ? check : null);
        }
    }

    /// <summary>A stored session never changes its node, so destroying it conflicts with nothing.</summary>
    private void Add(SessionRequest request)
    {
        if (request.Op == SessionRequest.Create) claims.Add(ClaimMode.Read, ClaimKind.Node, request.Session.Node);
    }

    private void Add(CoordinateBatch batch)
    {
        foreach (Coordinate coordinate in batch.Coordinates) claims.Add(ClaimMode.Read, ClaimKind.Node, coordinate.Node);
    }

    private void Add(ConfigEntryRequest request) =>
        claims.Add(ClaimMode.Replace, ClaimKind.ConfigEntry, request.Entry.Name, request.Entry.EntryKind);

    private void Add(IntentionRequest request)
    {
        if (request.Intention is not { } intention) return;
        Intention? stored = intention.Id.Length > 0 ? IntentionChange.Find(state, intention.Id).Found : null;
        claims.Add(ClaimMode.Replace, ClaimKind.ConfigEntry, (stored ?? intention).DestinationName, ConfigEntryKinds.ServiceIntentions);
    }

    private void Add(LogoutRequest request) =>
        AddId(ClaimKind.AclObject, state.AclTokenBySecret(request.Token, watches: null).Value?.AccessorId);

    private void AddId(ClaimKind kind, string? id)
    {
        if (id is { Length: > 0 }) claims.Add(ClaimMode.Replace, kind, id);
    }

    /// <summary>A node that takes the ID of another node deletes that node.</summary>
    private void AddNode(string name, string id)
    {
        claims.Add(ClaimMode.Replace, ClaimKind.Node, name);
        AddId(ClaimKind.NodeId, id);
        if (state.FindNodeById(id) is { } holder) claims.Add(ClaimMode.Replace, ClaimKind.Node, holder.Name);
    }

    /// <param name="name">The service that the instance is to belong to; null to delete the instance.</param>
    private void AddService(string node, string id, string? name)
    {
        bool keepsOwner = state.NodeService(node, id) is { } stored && stored.Service == name;
        claims.Add(ClaimMode.Read, ClaimKind.Node, node);
        claims.Add(keepsOwner ? ClaimMode.Update : ClaimMode.Replace, ClaimKind.Service, id, node);
    }

    /// <summary>The status counts like the owner, because a node's writer may write any of its checks only to change the status.</summary>
    /// <param name="written">Null to delete the check.</param>
    private void AddCheck(string node, string id, HealthCheck? written)
    {
        HealthCheck? stored = state.NodeCheck(node, id);
        bool keepsOwner = stored is not null && (stored.ServiceId, stored.Status) == (written?.ServiceId, written?.Status);
        claims.Add(ClaimMode.Read, ClaimKind.Node, node);
        claims.Add(keepsOwner ? ClaimMode.Update : ClaimMode.Replace, ClaimKind.Check, id, node);
        if (stored is not null) claims.Add(ClaimMode.Read, ClaimKind.Service, stored.ServiceId, node);
        if (written is not null) claims.Add(ClaimMode.Read, ClaimKind.Service, written.ServiceId, node);
    }
}
