using System.Net.Sockets;
using Consul.Fast.Daemon.Config.Templates;
using Consul.Fast.Daemon.Files;

namespace Consul.Fast.Daemon.Config;

/// <summary>The host information that the configuration depends on. Tests substitute their own.</summary>
/// <param name="Variables">Environment variables; may omit those that are irrelevant to the agent's configuration.</param>
internal sealed record ConfigEnvironment(
    IReadOnlyDictionary<string, string> Variables, INetworkInterfaces Interfaces, Func<string> HostName)
{
    public const string IntroTokenVariable = "CONSUL_INTRO_TOKEN";

    /// <summary>The value of <c>CONSUL_INTRO_TOKEN</c>, which overrides <c>auto_config.intro_token</c>; empty if unset.</summary>
    public string IntroToken { get; init; } = "";

    /// <summary>Returns whether a path outlives the container. Used only in an image.</summary>
    public Predicate<string> IsOnVolume { get; init; } = ContainerVolumes.Contain;

    /// <summary>
    /// Whether the command line starts with <c>consul agent</c>. HashiCorp's entry point adds its flags only to a plain <c>agent</c>.
    /// </summary>
    public bool IsRunAsConsul { get; init; } =
        Environment.GetCommandLineArgs().Take(2).Any(static arg => Path.GetFileName(arg) == "consul");

    /// <summary>The live network interfaces, uncached even in a <see cref="Snapshot"/>. Used for templates in reloadable keys.</summary>
    public INetworkInterfaces CurrentInterfaces { get; } = Interfaces;

    /// <summary>Returns this host's environment with the given variables.</summary>
    public static ConfigEnvironment ForHost(IReadOnlyDictionary<string, string> variables) =>
        new(variables, new HostNetworkInterfaces(), ReadHostName)
        {
            IntroToken = Environment.GetEnvironmentVariable(IntroTokenVariable) ?? "",
        };

    /// <summary>Returns this host's environment without the variables that map to keys and flags.</summary>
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
