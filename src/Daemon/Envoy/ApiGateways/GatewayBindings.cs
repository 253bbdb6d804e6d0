using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.ApiGateways;

/// <summary>The result of <see cref="GatewayBinder.Bind"/>, in the order of its inputs.</summary>
internal sealed record GatewayBindings(IReadOnlyList<BoundGateway> Gateways, IReadOnlyList<BoundRoute> Routes);

internal sealed record BoundRoute(IGatewayRoute Entry, IReadOnlyList<StatusCondition> Conditions);

internal sealed record BoundGateway(
    ApiGatewayConfigEntry Entry, IReadOnlyList<BoundListener> Listeners, IReadOnlyList<StatusCondition> Conditions);

/// <param name="Certificates">Empty for plaintext, and if the listener's TLS cannot be served.</param>
/// <param name="Routes">Empty if the listener's TLS cannot be served, so that no agent falls back to plaintext.</param>
/// <param name="IsOpen">Whether the listener has routes, and they do not conflict.</param>
internal sealed record BoundListener(
    ApiGatewayListener Definition, IReadOnlyList<GatewayCertificate> Certificates, IReadOnlyList<IGatewayRoute> Routes, bool IsOpen);

/// <summary>The config entries that binding depends on, apart from gateways and routes.</summary>
internal interface IBindingSource
{
    /// <returns>Null if the certificate does not exist.</returns>
    IConfigEntry? FindCertificate(ResourceReference reference);

    /// <returns>The protocol of the service's discovery chain, or null if the chain is unavailable.</returns>
    string? FindProtocol(string service);
}
