using System.Text;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// Names objects in the audit descriptions of RPC methods. Session IDs, prepared query IDs and the IDs of legacy tokens grant access, so
/// they are never named in full. An ACL object is named as in the reply, because a request may hold a secret in place of an ID.
/// </summary>
internal static class AuditObjects
{
    public static void AddKey(this AuditEvent log, string action, DirEntry? entry) =>
        log.Add(action, "key", Encoding.UTF8.GetString(entry?.Key ?? []));

    public static void AddService(this AuditEvent log, string action, NodeService? service, string node) =>
        log.Add(action, "service", Or(service?.Id, service?.Service), node);

    public static void AddCheck(this AuditEvent log, string action, HealthCheck? check, string node) =>
        log.Add(action, "check", Or(check?.CheckId, check?.Name), Or(check?.Node, node));

    public static void AddIntention(this AuditEvent log, IntentionRequest request) => log.Add(
        request.Op, "intention",
        request.Intention is { SourceName.Length: > 0 } named ? $"{named.SourceName} => {named.DestinationName}" : request.Intention?.Id);

    public static void MarkConflict(this AuditEvent log, bool isConflict)
    {
        if (isConflict && log.Outcome == AuditOutcome.Success) log.Outcome = AuditOutcome.Conflict;
    }

    public static string Or(string? name, string? fallback) => string.IsNullOrEmpty(name) ? fallback ?? "" : name;

    /// <summary>Returns the start of a UUID. Any other text is hidden entirely, because it may be a short secret.</summary>
    public static string Shorten(string? id) =>
        string.IsNullOrEmpty(id) ? "" : Secrets.ShortenId(id) is var shortened && shortened != id ? shortened : Secrets.Hidden;
}
