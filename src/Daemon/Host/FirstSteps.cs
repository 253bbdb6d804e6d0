using System.Net;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Host;

/// <summary>What to do with an agent that has just started.</summary>
internal static class FirstSteps
{
    private const string UsualAddress = "http://127.0.0.1:8500";

    /// <summary>Where a command on this host reaches the agent; null without HTTP.</summary>
    public static string? AddressOf(AgentConfig config)
    {
        if (config.Addresses.Http.Count == 0) return null;
        ListenAddress first = config.Addresses.Http[0];
        if (first.EndPoint is not { } endPoint) return $"unix://{first.UnixPath}";
        IPAddress address = endPoint.Address.Equals(IPAddress.Any) ? IPAddress.Loopback
            : endPoint.Address.Equals(IPAddress.IPv6Any) ? IPAddress.IPv6Loopback : endPoint.Address;
        return $"http://{new IPEndPoint(address, endPoint.Port)}";
    }

    /// <summary>A command that shows something at once, and works as it is written.</summary>
    public static string Command(string address) =>
        address == UsualAddress ? "consul-fast members" : ShellText.Command($"consul-fast members -http-addr={address}");
}
