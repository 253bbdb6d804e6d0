using System.Text;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Validation;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.ApiGateways;

/// <summary>
/// Finds the values of API gateways and their routes that Envoy rejects. For one such value in a route, Envoy would reject all routes of
/// the port.
/// </summary>
internal static class ApiGatewayProblems
{
    private const int ParameterNameBytesMax = 1024;

    public static IEnumerable<string> Find(IConfigEntry entry) => entry switch
    {
        ApiGatewayConfigEntry gateway =>
            (gateway.Listeners ?? []).Select(static listener => CheckCipherSuites(listener.Tls)).OfType<string>(),
        HttpRouteConfigEntry route => (route.Rules ?? []).SelectMany(static rule => (rule.Matches ?? []).SelectMany(Find)
            .Concat(Find(rule.Filters, rule.ResponseFilters))
            .Concat((rule.Services ?? []).SelectMany(static service => Find(service.Filters, service.ResponseFilters)))),
        _ => [],
    };

    /// <summary>Without any cipher suite, Envoy would enable its default suites.</summary>
    public static string? CheckCipherSuites(ApiGatewayTls tls) =>
        tls.CipherSuites is { Count: > 0 } suites && !suites.Any(TlsContexts.SupportsCipherSuite)
            ? $"none of the cipher suites {string.Join(", ", suites)} is supported" : null;

    private static IEnumerable<string> Find(HttpRouteMatch match) => EnvoyValues.FindProblems(HttpRouteTranslation.ToMatch(match)).Concat(
        from parameter in match.Query ?? []
        where Encoding.UTF8.GetByteCount(parameter.Name) > ParameterNameBytesMax
        select $"the name of a query parameter exceeds {ParameterNameBytesMax} bytes");

    private static IEnumerable<string> Find(HttpRouteFilters request, HttpRouteResponseFilters response)
    {
        if (request.UrlRewrite?.Path is { } path && path.Any(char.IsControl))
            yield return $"the rewritten path {GoText.Quote(path)} has a control character";
        if (request.RetryFilter is { } retry && (retry.RetryOnStatusCodes ?? []).Append(retry.NumRetries).Max() > uint.MaxValue)
            yield return $"a number in a retry filter exceeds {uint.MaxValue}";
        foreach (HttpRouteHeaderFilter filter in (request.Headers ?? []).Concat(response.Headers ?? []))
        {
            IEnumerable<string> operators = (filter.Add ?? SortedMap<string>.Empty).Concat(filter.Set ?? SortedMap<string>.Empty)
                .SelectMany(static header => AccessLogFormats.FindProblems(new AccessLogsConfig { TextFormat = header.Value }));
            foreach (string problem in EnvoyValues.FindProblems(HttpRouteTranslation.ToModifiers(filter)).Concat(operators))
                yield return problem;
        }
    }
}
