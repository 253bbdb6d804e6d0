using System.Net;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Host;

/// <summary>The getting-started hints that the agent logs after startup.</summary>
internal static class StartupHints
{
    private const string DefaultAddress = "http://127.0.0.1:8500";

    /// <summary>Returns the address at which a local CLI reaches the agent, or null if HTTP is disabled.</summary>
    public static string? GetAddress(AgentConfig config)
    {
        if (config.Addresses.Http.Count == 0) return null;
        ListenAddress first = config.Addresses.Http[0];
        if (first.EndPoint is not { } endPoint) return $"unix://{first.UnixPath}";
        IPAddress address = endPoint.Address.Equals(IPAddress.Any) ? IPAddress.Loopback
            : endPoint.Address.Equals(IPAddress.IPv6Any) ? IPAddress.IPv6Loopback : endPoint.Address;
        return $"http://{new IPEndPoint(address, endPoint.Port)}";
    }

    /// <summary>Returns an example command that can be pasted unchanged and shows immediate output.</summary>
    public static string Command(string address) =>
        address == DefaultAddress ? "consul-fast members" : ShellText.Command($"consul-fast members -http-addr={address}");
}
