using System.Net.Sockets;
using Consul.Fast.Daemon.Config.Templates;

namespace Consul.Fast.Daemon.Config;

/// <summary>What the configuration reads from the host; tests give their own.</summary>
/// <param name="Variables">Environment variables; those that do not configure an agent may be missing.</param>
internal sealed record ConfigEnvironment(
    IReadOnlyDictionary<string, string> Variables, INetworkInterfaces Interfaces, Func<string> HostName)
{
    /// <summary>Consul's variable for <c>auto_config.intro_token</c>; empty when it is not set.</summary>
    public string IntroToken { get; init; } = "";

    /// <summary>The interfaces as they are at each call, also in a <see cref="Snapshot"/>; for templates in reloadable keys.</summary>
    public INetworkInterfaces CurrentInterfaces { get; } = Interfaces;

    /// <summary>This host, with the given variables.</summary>
    public static ConfigEnvironment ForHost(IReadOnlyDictionary<string, string> variables) =>
        new(variables, new HostNetworkInterfaces(), ReadHostName)
        {
            IntroToken = Environment.GetEnvironmentVariable("CONSUL_INTRO_TOKEN") ?? "",
        };

    /// <summary>This host without the variables that stand for keys and flags.</summary>
    public static ConfigEnvironment ForHost() => ForHost(new Dictionary<string, string>());

    /// <summary>
    /// Returns an environment that reads the host name and the interfaces once. A reload builds with the snapshot from startup, so the
    /// node name and the addresses stay the same when the host changes.
    /// </summary>
    public ConfigEnvironment Snapshot()
    {
        var hostName = new Lazy<string>(HostName);
        return this with { Interfaces = new InterfaceSnapshot(Interfaces), HostName = () => hostName.Value };
    }

    private static string ReadHostName()
    {
        try
        {
            return System.Net.Dns.GetHostName();
        }
        catch (SocketException e)
        {
            throw new ConfigException($"node_name: {e.Message}", e);
        }
    }
}
