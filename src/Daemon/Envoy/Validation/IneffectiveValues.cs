using Consul.Fast.Daemon.Envoy.ApiGateways;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Jwt;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Validation;

/// <summary>Finds the values that a write accepts, because Consul does, but that cannot have the intended effect.</summary>
internal static class IneffectiveValues
{
    /// <summary>Each warning is a response header.</summary>
    private const int WarningsMax = 8;

    public static IEnumerable<string> Find(IConfigEntry entry) =>
        FindProblems(entry).Distinct().Take(WarningsMax).Select(problem => $"config entry {entry.EntryKind}/{entry.Name}: {problem}");

    private static IEnumerable<string> FindProblems(IConfigEntry entry) => entry switch
    {
        HttpRouteConfigEntry route => CheckHostnames(route.Hostnames).Concat((route.Rules ?? []).SelectMany(CheckRetries)),
        ApiGatewayConfigEntry gateway => CheckHostnames(gateway.Listeners?.Select(static listener => listener.Hostname)),
        ServiceConfigEntry service =>
            from address in service.Destination?.Addresses ?? []
            where !DestinationAddress.IsValid(address)
            select $"proxies ignore the address {GoText.Quote(address)}, which is neither an IP address nor a host name",
        JwtProviderConfigEntry provider when JwtProviders.FindProblem(provider) is { } problem =>
            [$"intentions accept none of its tokens, because {problem}"],
        FileSystemCertificateConfigEntry when GatewayCertificate.Inspect(entry)?.Problem is { } problem => [problem],
        ProxyConfigEntry proxies => CheckDynamicUpdates(proxies),
        _ => [],
    };

    private static List<string> CheckDynamicUpdates(ProxyConfigEntry proxies)
    {
        List<string> problems = [];
        new OpaqueConfig(proxies.Config, problems.Add, "Config").OptionalFlag(DynamicUpdates.Key);
        return problems;
    }

    private static IEnumerable<string> CheckHostnames(IEnumerable<string>? names) =>
        from name in names ?? []
        where name.Any(static letter => letter == '/' || char.IsWhiteSpace(letter))
        select $"no request has the host name {GoText.Quote(name)}; write it without a scheme, a path or spaces";

    private static IEnumerable<string> CheckRetries(HttpRouteRule rule) =>
        from filters in (rule.Services ?? []).Select(static service => service.Filters).Prepend(rule.Filters)
        from condition in filters.RetryFilter?.RetryOn ?? []
        where !ServiceRouteDestination.RetryConditions.Contains(condition)
        select $"Envoy may ignore the retry condition {GoText.Quote(condition)}, which is not one of "
            + string.Join(", ", ServiceRouteDestination.RetryConditions);
}
