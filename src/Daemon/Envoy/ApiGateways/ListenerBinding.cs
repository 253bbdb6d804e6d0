using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.ApiGateways;

/// <summary>A listener while <see cref="GatewayBinder"/> adds its routes. A listener whose TLS cannot be enforced accepts none.</summary>
internal sealed class ListenerBinding
{
    private const string AutomaticVersion = "TLS_AUTO";

    private readonly List<IGatewayRoute> _routes = [];

    public ListenerBinding(ApiGatewayConfigEntry gateway, ApiGatewayListener definition, IBindingSource source)
    {
        Definition = definition;
        GatewayCertificate?[] certificates = [.. References.Select(source.FindCertificate).Select(GatewayCertificate.Inspect)];
        TlsProblem = References.Zip(certificates, Check).Append(CheckParameters()).FirstOrDefault(static problem => problem is not null);
        Certificates = TlsProblem is null ? [.. certificates.OfType<GatewayCertificate>()] : [];
        if (gateway.Listeners!.FirstOrDefault(other => other.Port == definition.Port && !CanShareSocket(definition, other)) is { } rival)
            PortProblem = $"listener {rival.Name} has the same port, but another protocol or other TLS settings";
    }

    public ApiGatewayListener Definition { get; }

    public IReadOnlyList<GatewayCertificate> Certificates { get; }

    public string? TlsProblem { get; }

    /// <summary>Why the listener cannot be merged with the other listeners of its port, or null.</summary>
    public string? PortProblem { get; }

    public IReadOnlyList<IGatewayRoute> Routes => _routes;

    private IReadOnlyList<ResourceReference> References => Definition.Tls.Certificates ?? [];

    /// <param name="route">A route of the listener's protocol. The calls for one route are consecutive.</param>
    /// <returns>Why the route does not bind, or null.</returns>
    public string? TryAdd(IGatewayRoute route)
    {
        if ((TlsProblem ?? PortProblem) is { } problem) return $"listener {Definition.Name} is closed: {problem}";
        if (route is HttpRouteConfigEntry http && !GatewayBinder.FindHostnames(http, Definition).Any())
            return $"listener {Definition.Name} is does not have any hostnames that match the route";
        if (!ReferenceEquals(_routes.LastOrDefault(), route)) _routes.Add(route);
        return null;
    }

    public void Remove(Predicate<IGatewayRoute> selects) => _routes.RemoveAll(selects);

    private static string? Check(ResourceReference reference, GatewayCertificate? certificate) => certificate switch
    {
        null => $"certificate {GoText.Quote(reference.Name)} not found",
        { Problem: { } problem } => $"certificate {GoText.Quote(reference.Name)} is invalid: {problem}",
        _ => null,
    };

    private static bool CanShareSocket(ApiGatewayListener left, ApiGatewayListener right) =>
        left.Protocol == right.Protocol && left.Tls.Certificates is { Count: > 0 } == right.Tls.Certificates is { Count: > 0 }
        && ListRestrictions(left.Tls).SequenceEqual(ListRestrictions(right.Tls));

    private static IEnumerable<string> ListRestrictions(ApiGatewayTls tls)
    {
        if (tls.MinVersion is not ("" or AutomaticVersion)) yield return $"MinVersion {tls.MinVersion}";
        if (tls.MaxVersion is not ("" or AutomaticVersion)) yield return $"MaxVersion {tls.MaxVersion}";
        if (tls.CipherSuites is { Count: > 0 } suites) yield return $"CipherSuites {string.Join(", ", suites)}";
    }

    private string? CheckParameters() => References.Count == 0 && ListRestrictions(Definition.Tls).FirstOrDefault() is { } setting
        ? $"TLS.{setting} needs a certificate" : ApiGatewayProblems.CheckCipherSuites(Definition.Tls);
}
