using System.Text;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Audit;

/// <summary>
/// Names the objects that each write RPC changes. A description receives the reply, or its default value after an error. Session IDs,
/// prepared query IDs and the IDs of legacy tokens grant access, so they are never named in full.
/// </summary>
internal static class AuditObjects
{
    private const string Set = "set", Delete = "delete", Create = "create";

    private static readonly Dictionary<ServiceMethod, Delegate> s_descriptions = new Table().AddData().AddAcl().AddOperations().Entries;

    /// <summary>Returns null for a method without a description.</summary>
    public static Action<AuditEvent, TRequest, TReply?>? Find<TRequest, TReply>(ServiceMethod<TRequest, TReply> method) =>
        (Action<AuditEvent, TRequest, TReply?>?)s_descriptions.GetValueOrDefault(method);

    private static Table AddData(this Table table) => table
        .Add(KvsMethods.Apply, static (log, request, applied) =>
        {
            log.AddKey(request.Op, request.DirEnt);
            log.MarkConflict(!applied && request.Op is KvsOp.Cas or KvsOp.DeleteCas or KvsOp.Lock or KvsOp.Unlock);
        })
        .Add(TxnMethods.Apply, AddTransaction)
        .Add(KvHistoryMethods.ApplyRule, static (log, request, _) => log.Add(request.Op, "history", Encoding.UTF8.GetString(request.Key)))
        .Add(KvHistoryMethods.Rollback, AddRollback)
        .Add(CatalogMethods.Register, static (log, request, _) =>
        {
            log.Add("register", "node", request.Node);
            if (request.Service is { } service) log.AddService("register", service, request.Node);
            if (request.Check is { } single) log.AddCheck("register", single, request.Node);
            foreach (HealthCheck check in request.Checks ?? []) log.AddCheck("register", check, request.Node);
        })
        .Add(CatalogMethods.Deregister, static (log, request, _) =>
        {
            if (request.ServiceId.Length > 0) log.Add("deregister", "service", request.ServiceId, request.Node);
            else if (request.CheckId.Length > 0) log.Add("deregister", "check", request.CheckId, request.Node);
            else log.Add("deregister", "node", request.Node);
        })
        .Add(SessionMethods.Apply, static (log, request, id) => log.Add(request.Op, "session", Shorten(Or(id, request.Session?.Id))))
        .Add(PreparedQueryMethods.Apply, static (log, request, id) =>
            log.Add(request.Op, "query", Or(request.Query?.Name, Shorten(Or(id, request.Query?.Id)))))
        .Add(ConfigEntryMethods.Apply, static (log, request, applied) => log.AddConfigEntry(Set, request, applied))
        .Add(ConfigEntryMethods.Delete, static (log, request, applied) => log.AddConfigEntry(Delete, request, applied))
        .Add(IntentionMethods.Apply, static (log, request, _) => log.AddIntention(request))
        .Add(InternalMethods.AssignManualServiceVips, static (log, request, _) => log.Add(Set, "virtual-ip", request.Service))
        .Add(InternalMethods.EventFire, static (log, request, _) => log.Add("fire", "event", request.Name));

    /// <summary>An object is named as in the reply, because a request may hold a secret in place of an ID.</summary>
    private static Table AddAcl(this Table table) => table
        .Add(AclTokenMethods.Bootstrap, static (log, _, token) => log.Add("bootstrap", "token", token?.AccessorId))
        .Add(AclTokenMethods.Set, static (log, request, token) =>
            log.Add(Set, "token", token?.AccessorId ?? Shorten(request.AclToken?.AccessorId)))
        .Add(AclTokenMethods.Clone, static (log, request, token) =>
        {
            log.Add("clone", "token", token is null ? Shorten(request.AclToken?.AccessorId) : request.AclToken.AccessorId);
            if (token is not null) log.Add(Create, "token", token.AccessorId);
        })
        .Add(AclTokenMethods.Delete, static (log, request, accessor) => log.Add(Delete, "token", Or(accessor, Shorten(request.TokenId))))
        .Add(AclPolicyMethods.Set, static (log, request, _) => log.Add(Set, "policy", request.Policy?.Name))
        .Add(AclPolicyMethods.Delete, static (log, request, name) => log.Add(Delete, "policy", Or(name, Shorten(request.PolicyId))))
        .Add(AclRoleMethods.Set, static (log, request, _) => log.Add(Set, "role", request.Role?.Name))
        .Add(AclRoleMethods.Delete, static (log, request, name) => log.Add(Delete, "role", Or(name, Shorten(request.RoleId))))
        .Add(LoginCalls.SetMethod, static (log, request, _) => log.Add(Set, "auth-method", request.AuthMethod?.Name))
        .Add(LoginCalls.DeleteMethod, static (log, request, _) => log.Add(Delete, "auth-method", request.AuthMethodName))
        .Add(LoginCalls.SetRule, static (log, request, rule) => log.Add(Set, "binding-rule", rule?.Id ?? Shorten(request.BindingRule?.Id)))
        .Add(LoginCalls.DeleteRule, static (log, request, existed) =>
            log.Add(Delete, "binding-rule", existed ? request.BindingRuleId : Shorten(request.BindingRuleId)))
        .Add(LoginCalls.Login, static (log, request, token) =>
        {
            log.Add("login", "auth-method", request.Auth?.AuthMethod);
            if (token is not null) log.Add(Create, "token", token.AccessorId);
        })
        .Add(LoginCalls.Logout, static (log, _, _) => log.Add("logout", "token", ""))
        .Add(LegacyAclMethods.Bootstrap, static (log, _, _) => log.Add("bootstrap", "legacy-token", ""))
        .Add(LegacyAclMethods.Apply, static (log, request, _) => log.Add(request.Op, "legacy-token", request.Acl?.Name));

    private static Table AddOperations(this Table table) => table
        .Add(ConnectCaMethods.ConfigurationSet, static (log, _, _) => log.Add(Set, "ca-configuration", ""))
        .Add(ConnectCaMethods.Sign, static (log, _, issued) => log.Add("sign", "certificate", Or(issued?.ServiceUri, issued?.AgentUri)))
        .Add(ConnectCaMethods.SignIntermediate, static (log, _, _) => log.Add("sign", "intermediate-certificate", ""))
        .Add(FederationMethods.Apply, static (log, request, _) => log.Add(request.Op, "federation-state", request.State?.Datacenter))
        .Add(InternalMethods.KeyringOperation, static (log, request, _) => log.Add(request.Operation, "gossip-key", ""))
        .Add(OperatorMethods.AutopilotSetConfiguration, static (log, request, applied) =>
        {
            log.Add(Set, "autopilot-configuration", "");
            log.MarkConflict(request.Cas && !applied);
        })
        .Add(OperatorMethods.RaftRemovePeerByAddress, static (log, request, _) => log.Add("remove", "server", request.Address))
        .Add(OperatorMethods.RaftRemovePeerById, static (log, request, _) => log.Add("remove", "server", request.Id))
        .Add(OperatorMethods.RaftTransferLeader, static (log, request, _) => log.Add("transfer-leader", "server", request.Id))
        .Add(OperatorMethods.RaftRaiseLevel, static (log, request, _) => log.Add("raise", "state-level", $"{request.Level}"))
        .Add(OperatorMethods.RaftGoOn, static (log, request, _) => log.Add("recover", "cluster", request.Cluster))
        .Add(OperatorMethods.RaftRecover, static (log, request, _) =>
        {
            foreach (string id in request.GivenUp) log.Add("abandon", "server", id);
        });

    private static void AddTransaction(AuditEvent log, TxnRequest request, TxnResponse? response)
    {
        foreach (TxnOp op in request.Ops)
        {
            if (op?.Kv is { } kv && IsChange(kv.Verb)) log.AddKey(kv.Verb, kv.DirEnt);
            if (op?.Node is { } node && IsChange(node.Verb)) log.Add(node.Verb, "node", Or(node.Node?.Name, node.Node?.Id));
            if (op?.Service is { } service && IsChange(service.Verb)) log.AddService(service.Verb, service.Service, service.Node);
            if (op?.Check is { } check && IsChange(check.Verb)) log.AddCheck(check.Verb, check.Check, "");
            if (op?.Session is { } session) log.Add(session.Verb, "session", Shorten(session.Session?.Id));
            if (op?.Intention is { } intention) log.AddIntention(intention);
        }

        if (response?.Errors is { Count: > 0 } errors)
            log.Outcome = errors.Any(static error => RpcErrors.IsAclDenied(error.What)) ? AuditOutcome.Denied : AuditOutcome.Conflict;
    }

    private static void AddRollback(AuditEvent log, KvHistoryRequest request, KvRollbackResult? result)
    {
        log.Add(request.DryRun ? "plan-rollback" : "rollback", request.Recurse ? "prefix" : "key", Encoding.UTF8.GetString(request.Key));
        if (request.DryRun || result is null) return;
        foreach (KvRollbackChange change in result.Changes) log.Add(change.Action, "key", change.Key);
    }

    private static bool IsChange(string verb) =>
        verb is not (KvsOp.Get or KvsOp.GetTree or KvsOp.GetOrEmpty or KvsOp.CheckIndex or KvsOp.CheckSession or KvsOp.CheckNotExists);

    private static void AddKey(this AuditEvent log, string action, DirEntry? entry) =>
        log.Add(action, "key", Encoding.UTF8.GetString(entry?.Key ?? []));

    private static void AddService(this AuditEvent log, string action, NodeService? service, string node) =>
        log.Add(action, "service", Or(service?.Id, service?.Service), node);

    private static void AddCheck(this AuditEvent log, string action, HealthCheck? check, string node) =>
        log.Add(action, "check", Or(check?.CheckId, check?.Name), Or(check?.Node, node));

    private static void AddConfigEntry(this AuditEvent log, string action, ConfigEntryRequest request, bool applied)
    {
        log.Add(action, "config-entry", $"{request.Entry?.EntryKind}/{request.Entry?.Name}");
        log.MarkConflict(!applied && request.Op is ConfigEntryRequest.UpsertCas or ConfigEntryRequest.DeleteCas);
    }

    private static void AddIntention(this AuditEvent log, IntentionRequest request) => log.Add(
        request.Op, "intention",
        request.Intention is { SourceName.Length: > 0 } named ? $"{named.SourceName} => {named.DestinationName}" : request.Intention?.Id);

    private static void MarkConflict(this AuditEvent log, bool isConflict)
    {
        if (isConflict && log.Outcome == AuditOutcome.Success) log.Outcome = AuditOutcome.Conflict;
    }

    private static string Or(string? name, string? fallback) => string.IsNullOrEmpty(name) ? fallback ?? "" : name;

    /// <summary>Returns the start of a UUID. Any other text is hidden entirely, because it may be a short secret.</summary>
    private static string Shorten(string? id) =>
        string.IsNullOrEmpty(id) ? "" : Secrets.ShortenId(id) is var shortened && shortened != id ? shortened : Secrets.Hidden;

    private sealed class Table
    {
        public Dictionary<ServiceMethod, Delegate> Entries { get; } = [];

        public Table Add<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, Action<AuditEvent, TRequest, TReply?> describe)
        {
            Entries.Add(method, describe);
            return this;
        }
    }
}
