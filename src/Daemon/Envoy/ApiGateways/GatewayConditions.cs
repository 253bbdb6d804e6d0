using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.ApiGateways;

/// <summary>Creates the status conditions of gateways and routes, with Consul's types, reasons and messages, and without times.</summary>
internal static class GatewayConditions
{
    private const string Accepted = "Accepted";
    private const string Bound = "Bound";
    private const string Conflicted = "Conflicted";
    private const string ResolvedRefs = "ResolvedRefs";
    private const string True = "True";
    private const string False = "False";

    public static StatusCondition ForGateway(bool hasValidCertificates) => hasValidCertificates
        ? Create(Accepted, True, Accepted, "gateway is valid")
        : Create(Accepted, False, "InvalidCertificates", "gateway references invalid certificates");

    public static StatusCondition ForCertificates(ResourceReference listener, string? problem) => problem is null
        ? Create(ResolvedRefs, True, ResolvedRefs, "resolved refs", listener)
        : Create(ResolvedRefs, False, "InvalidCertificateRef", problem, listener);

    public static StatusCondition NoConflict(ResourceReference listener) =>
        Create(Conflicted, False, "NoConflict", "listener has no route conflicts", listener);

    public static StatusCondition RouteConflict(ResourceReference listener) =>
        Create(Conflicted, True, "RouteConflict", "TCP-based listeners currently only support binding a single route", listener);

    public static StatusCondition ProtocolConflict(ResourceReference listener, string problem) =>
        Create(Conflicted, True, "ProtocolConflict", problem, listener);

    public static StatusCondition RouteAccepted() => Create(Accepted, True, Accepted, "route is valid");

    public static StatusCondition NoServices() =>
        Create(Accepted, False, "NoUpstreamServicesTargeted", "route must target at least one upstream service");

    public static StatusCondition InvalidChain(string problem) => Create(Accepted, False, "InvalidDiscoveryChain", problem);

    public static StatusCondition UnsupportedValue(string problem) => Create(Accepted, False, "UnsupportedValue", problem);

    public static StatusCondition GatewayNotFound(ResourceReference parent) =>
        Create(Bound, False, "GatewayNotFound", "gateway was not found", parent);

    public static StatusCondition ForParent(ResourceReference parent, string? problem) => problem is null
        ? Create(Bound, True, Bound, "successfully bound route", parent) : Create(Bound, False, "FailedToBind", problem, parent);

    public static bool IsProblem(this StatusCondition condition) => condition.Status == (condition.Type == Conflicted ? True : False);

    /// <summary>Sorts conditions by type, and then by the object that they describe.</summary>
    public static StatusCondition[] Sort(IEnumerable<StatusCondition> conditions) =>
    [
        .. conditions.OrderBy(static condition => condition.Type, StringComparer.Ordinal)
            .ThenBy(static condition => condition.Resource?.Name, StringComparer.Ordinal)
            .ThenBy(static condition => condition.Resource?.SectionName, StringComparer.Ordinal),
    ];

    private static StatusCondition Create(string type, string status, string reason, string message, ResourceReference? resource = null) =>
        new() { Type = type, Status = status, Reason = reason, Message = message, Resource = resource ?? new() };
}
