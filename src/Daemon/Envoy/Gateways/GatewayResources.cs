using Consul.Fast.Daemon.Envoy.ApiGateways;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Gateways;

/// <summary>Generates the resources of a gateway.</summary>
internal static class GatewayResources
{
    /// <returns>Null until the gateway's own configuration has been loaded.</returns>
    /// <exception cref="ResourceException">The kind is not supported, or the configuration cannot be expressed.</exception>
    public static ProxyLayout? Generate(IMeshSnapshot snapshot, NodeService gateway, EnvoyVersion version)
    {
        Func<ProxyContext, ProxyLayout?> generate = gateway.Kind switch
        {
            ServiceKinds.IngressGateway => IngressGateway.Generate,
            ServiceKinds.TerminatingGateway => TerminatingGateway.Generate,
            ServiceKinds.MeshGateway => MeshGateway.Generate,
            ServiceKinds.ApiGateway => ApiGateway.Generate,
            _ => throw new ResourceException($"service {gateway.Id} is not a proxy or a gateway"),
        };
        if (ProxyContext.Load(snapshot, gateway, version) is not { } proxy || generate(proxy) is not { } layout) return null;
        if (FindExtension(proxy) is not { } extension) return layout;

        // The extension might restrict traffic. An error would not fail closed, because a running Envoy keeps its last listeners.
        proxy.Warn($"omitting all listeners, because the Envoy extension {extension.Name} is not supported; remove the extension");
        return layout with { Listeners = ResourceSet.Empty, IsPartial = false };
    }

    /// <summary>An extension applies to a gateway only if it names the gateway's kind.</summary>
    private static EnvoyExtension? FindExtension(ProxyContext proxy) => proxy.Service.Proxy.EnvoyExtensions?.FirstOrDefault(
        extension => new OpaqueConfig(extension.Arguments, proxy.Warn, extension.Name).Text("ProxyType") == proxy.Service.Kind);
}
