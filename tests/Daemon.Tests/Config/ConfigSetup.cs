using System.Net;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Config.Templates;

namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>Loads configurations on a fake host.</summary>
internal sealed class ConfigSetup : INetworkInterfaces
{
    public static readonly InterfaceAddress Loopback =
        new("lo", IPAddress.Loopback, 8, InterfaceFlags.Up | InterfaceFlags.Loopback, IsDefault: false);

    public List<InterfaceAddress> Interfaces { get; } = [Loopback, Address("eth0", "10.1.2.3", 24, isDefault: true)];

    public Dictionary<string, string> Variables { get; } = [];

    public string HostName { get; set; } = "host";

    public Predicate<string> IsOnVolume { get; set; } = static _ => true;

    public bool IsRunAsConsul { get; init; }

    public List<string> Files { get; } = [];

    public static InterfaceAddress Address(string name, string address, int prefix, bool isDefault = false) =>
        new(name, IPAddress.Parse(address), prefix, InterfaceFlags.Up | InterfaceFlags.Broadcast | InterfaceFlags.Multicast, isDefault);

    public IReadOnlyList<InterfaceAddress> List() => Interfaces;

    /// <summary>Loads a configuration from the given flags. Use <c>-hcl</c> in place of config files.</summary>
    public LoadedConfig Load(params string[] flags)
    {
        var set = new FlagSet();
        var agentFlags = new AgentFlags(set);
        Assert.True(set.TryParse(flags, out string error), error);
        var environment = new ConfigEnvironment(Variables, this, () => HostName) { IsOnVolume = IsOnVolume, IsRunAsConsul = IsRunAsConsul };
        return ConfigLoader.Load(agentFlags.ToInput() with { Files = [.. Files, .. agentFlags.ConfigFiles] }, environment);
    }

    /// <summary>Loads a minimal valid server configuration plus the given HCL fragments.</summary>
    public static LoadedConfig Server(params string[] hcl) =>
        new ConfigSetup().Load([.. ServerFlags, .. hcl.Select(static text => $"-hcl={text}")]);

    public static readonly string[] ServerFlags = ["-server", "-data-dir=/tmp/consul-fast-none", "-bind=127.0.0.1"];

    /// <summary>Asserts that the configuration is rejected and returns the error message.</summary>
    public static string AssertRejected(params string[] hcl) => Assert.Throws<ConfigException>(() => Server(hcl)).Message;

    public static ConfigObject Parse(string text, bool json = false) => FileSource.Parse(text, json, "source");

    public static string AssertParseFails(string text, bool json = false) =>
        Assert.Throws<ConfigException>(() => Parse(text, json)).Message;
}
