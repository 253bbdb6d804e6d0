using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Sidecar;

/// <summary>Reports the settings of a sidecar that are stored but not implemented.</summary>
internal static class UnsupportedSettings
{
    /// <summary>
    /// Returns the directions whose listeners must be left out, because an extension might restrict their traffic. An error would not fail
    /// closed: a running Envoy would keep its last listeners.
    /// </summary>
    public static (bool Inbound, bool Outbound) Check(ProxyContext proxy)
    {
        bool inbound = false, outbound = false;
        foreach (EnvoyExtension extension in proxy.Service.Proxy.EnvoyExtensions ?? [])
        {
            var arguments = new OpaqueConfig(extension.Arguments, proxy.Warn, $"{extension.Name}.Arguments");
            if (arguments.Text("ProxyType").EndsWith("-gateway", StringComparison.Ordinal)) continue;
            if (!MustFailClosed(extension))
            {
                proxy.Warn($"ignoring the Envoy extension {extension.Name}, which is not supported");
                continue;
            }

            bool isOutbound = arguments.Text("ListenerType") == "outbound" || arguments.Text("Listener") == "outbound";
            outbound |= isOutbound;
            inbound |= !isOutbound;
            string omitted = isOutbound ? "upstreams" : "public listener";
            proxy.Warn($"omitting the {omitted}, because the Envoy extension {extension.Name} is not supported; remove the extension");
        }

        return (inbound, outbound);
    }

    /// <summary>Returns whether traffic must not flow without the extension, because it is required or may restrict traffic.</summary>
    public static bool MustFailClosed(EnvoyExtension extension) =>
        extension.Required || extension.Name is not ("builtin/otel-access-logging" or "builtin/aws/lambda" or "builtin/property-override");
}
