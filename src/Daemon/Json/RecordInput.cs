using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>
/// Reads records and definitions from JSON, as the HTTP API takes them and as they are kept in files. The methods are used with
/// <see cref="JsonFields.Nested"/> or followed by <see cref="JsonFields.Finish"/>, which carries every fault.
/// </summary>
[JsonReaders(
    typeof(Node), typeof(NodeService), typeof(HealthCheck), typeof(ServiceDefinition), typeof(PreparedQuery), typeof(AclToken),
    typeof(AclPolicy), typeof(AclRole), typeof(LegacyAcl), typeof(AclQuestion),
    typeof(AclAuthMethod), typeof(AclBindingRule), typeof(LoginParameters), typeof(CAConfiguration), typeof(IntentionPermission),
    typeof(AutoConfigResponse))]
internal static partial class RecordInput
{
    /// <summary>
    /// A check; of the two names for its id, <c>ID</c> wins. The shell text <c>Script</c> of old clients is taken as a script run by
    /// the shell, which the rules for script checks then allow or refuse, instead of breaking the whole registration.
    /// </summary>
    public static CheckType CheckType(JsonFields fields)
    {
        string id = fields.Named("types.CheckID", "ID");
        string script = fields.String("Script");
        CheckType check = CheckTypeFields(fields);
        if (fields.Has("ID")) check = check with { CheckId = id };
        return check.ScriptArgs is null && script.Length > 0 ? check with { ScriptArgs = ["/bin/sh", "-c", script] } : check;
    }

    /// <summary>
    /// Where a prepared query looks next. Libraries of later versions always send <c>Targets</c>, a list of datacenters and cluster
    /// peers; there are no peers here.
    /// </summary>
    public static QueryFailover QueryFailover(JsonFields fields)
    {
        IReadOnlyList<Target> targets = fields.Rows(
            "QueryFailoverTarget", static target => new Target(target.String("Datacenter"), target.String("Peer", "PeerName")),
            "Targets") ?? [];
        if (targets.Any(static target => target.Peer.Length > 0))
            fields.Fail("Targets names a peer, and there are no cluster peers", "Targets");
        QueryFailover failover = QueryFailoverFields(fields);
        return targets.Count == 0
            ? failover
            : failover with { Datacenters = [.. failover.Datacenters ?? [], .. targets.Select(static target => target.Datacenter)] };
    }

    /// <summary>A token; one that never expires may say so with the zero time.</summary>
    public static AclToken AclToken(JsonFields fields)
    {
        AclToken token = AclTokenFields(fields);
        return token.Expires ? token : token with { ExpirationTime = null };
    }

    private sealed record Target(string Datacenter, string Peer);
}
