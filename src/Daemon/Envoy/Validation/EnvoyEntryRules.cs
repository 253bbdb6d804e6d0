using Consul.Fast.Daemon.Envoy.ApiGateways;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Validation;

/// <summary>
/// Checks config entries for values that Envoy rejects. The leader checks new writes before it logs them. Stored, restored and replicated
/// entries may still have such values, so the generators use <see cref="EnvoyValues"/> too.
/// </summary>
internal static class EnvoyEntryRules
{
    /// <summary>
    /// Returns the error for the first problem that the stored entry does not have yet, or null. An old problem must not block a write,
    /// which may add a deny.
    /// </summary>
    public static string? Check(IConfigEntry entry, IConfigEntry? stored) =>
        FindProblems(entry).Except(FindProblems(stored)).FirstOrDefault() is { } problem ? $"Envoy would reject this: {problem}" : null;

    public static IEnumerable<string> FindProblems(IConfigEntry? entry) => entry switch
    {
        ServiceIntentionsConfigEntry intentions => JwtValues.FindProblems(intentions.Jwt).Concat(
            from source in intentions.Sources ?? []
            from problem in EnvoyValues.FindProblems(source.Permissions)
            select $"source {GoText.Quote(source.Name)}: {problem}"),
        JwtProviderConfigEntry provider => JwtValues.FindProblems(provider),
        ServiceRouterConfigEntry router => (router.Routes ?? []).SelectMany(static route => EnvoyValues.FindProblems(route)
            .Concat(FindProblems(route.Destination?.RequestHeaders, route.Destination?.ResponseHeaders))),
        ServiceSplitterConfigEntry splitter =>
            (splitter.Splits ?? []).SelectMany(static split => FindProblems(split.RequestHeaders, split.ResponseHeaders)),
        ServiceResolverConfigEntry resolver => EnvoyValues.FindProblems(resolver.LoadBalancer?.RingHashConfig),
        IngressGatewayConfigEntry ingress => (ingress.Listeners ?? []).SelectMany(static listener => listener.Services ?? [])
            .SelectMany(static service => FindProblems(service.RequestHeaders, service.ResponseHeaders)),
        ProxyConfigEntry proxies => AccessLogFormats.FindProblems(proxies.AccessLogs).Select(static problem => $"AccessLogs: {problem}"),
        HttpRouteConfigEntry or ApiGatewayConfigEntry => ApiGatewayProblems.Find(entry),
        _ => [],
    };

    private static IEnumerable<string> FindProblems(HttpHeaderModifiers? request, HttpHeaderModifiers? response) =>
        EnvoyValues.FindProblems(request).Concat(EnvoyValues.FindProblems(response));
}
