using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// Decodes the body of a session create request. Unknown fields are ignored and missing fields keep their defaults. For <c>Checks</c> and
/// <c>NodeChecks</c>, <c>null</c> differs from a missing field.
/// </summary>
internal static class SessionInput
{
    private const string SerfHealth = "serfHealth";
    private const long DefaultLockDelay = 15 * GoDuration.Second;

    /// <summary>
    /// Lock delays below this value are interpreted as seconds, because they would be too short to be useful as nanoseconds.
    /// </summary>
    private const long SecondsBelow = 1000;

    public static Session Default(string node) => new()
    {
        Node = node,
        NodeChecks = [SerfHealth],
        LockDelayNs = DefaultLockDelay,
        Behavior = SessionBehaviors.Release,
    };

    public static bool TryRead(ReadOnlyMemory<byte> body, Session defaults, out Session session, out string error)
    {
        session = defaults;
        if (!JsonInput.TryParse(body, out JsonElement root, out error)) return false;
        JsonFields fields = new JsonFields(root, "Session").Lenient().RejectOtherPartitions();
        session = new Session
        {
            Node = fields.Has("Node") ? fields.String("Node") : defaults.Node,
            Name = fields.String("Name"),
            LockDelayNs = fields.Has("LockDelay") ? LockDelay(fields.DurationNs("LockDelay")) : defaults.LockDelayNs,
            Behavior = fields.Has("Behavior") ? fields.String("Behavior") : defaults.Behavior,
            Ttl = fields.String("TTL"),
            NodeChecks = ListOrNull(fields, "NodeChecks"),
            ServiceChecks = ServiceChecks(fields),
            Checks = ListOrNull(fields, "Checks"),
        };
        session = Reconcile(session);
        error = fields.Finish() ?? "";
        return error.Length == 0;
    }

    /// <summary>Returns the list as given, or just the default check if the field is missing.</summary>
    private static IReadOnlyList<string>? ListOrNull(JsonFields fields, string name) =>
        fields.IsNull(name) ? null : fields.Strings(name) ?? [SerfHealth];

    /// <summary>
    /// Reconciles the legacy <c>Checks</c> field with <c>NodeChecks</c>. An empty <c>Checks</c> disables all node checks. If <c>Checks</c>
    /// has its default value or <c>NodeChecks</c> is empty, <c>Checks</c> is dropped.
    /// </summary>
    private static Session Reconcile(Session session)
    {
        if (session.Checks is null or { Count: 0 }) return session with { Checks = null, NodeChecks = [] };
        if (session.Checks is [SerfHealth] || session.NodeChecks is null or { Count: 0 }) return session with { Checks = null };
        return session;
    }

    private static long LockDelay(long value) => value < SecondsBelow ? value * GoDuration.Second : value;

    private static IReadOnlyList<SessionServiceCheck>? ServiceChecks(JsonFields fields) =>
        fields.List("ServiceCheck", static f => new ServiceCheck(f.String("ID"), f.String("Namespace")), "ServiceChecks") is { } checks
            ? [.. checks.Select(static c => new SessionServiceCheck(c?.Id ?? "", c?.Namespace ?? ""))]
            : null;

    private sealed record ServiceCheck(string Id, string Namespace);
}
