using System.Net.Sockets;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Envoy.Snapshot;

namespace Consul.Fast.Daemon.Xds.Watches;

/// <summary>Selects the settings that affect xDS resources. None of them is reloadable.</summary>
internal static class MeshAgents
{
    /// <remarks>As in Consul, <c>acl.default_policy</c> is the default for intentions even if ACLs are disabled.</remarks>
    public static MeshAgent From(AgentConfig config) => new(
        config.Node.Datacenter, WithDot(config.Dns.Domain), WithDot(config.Dns.AltDomain), config.Addresses.AdvertiseLan.ToString(),
        config.Connect.Enabled, config.Connect.AllowsByDefault ?? config.Acl.DefaultPolicy == "allow", Socket.OSSupportsIPv6)
    {
        UsesDynamicUpdates = config.Connect.UsesDynamicUpdates,
    };

    private static string WithDot(string domain) => domain.Length == 0 || domain.EndsWith('.') ? domain : domain + ".";
}
