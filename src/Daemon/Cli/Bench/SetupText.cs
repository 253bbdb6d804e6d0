using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Telemetry.Load.Core;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>Describes what a benchmark measured, for the text, the comparison and the chart. The results are not escaped.</summary>
internal static class SetupText
{
    /// <summary>Stands for what the release that wrote a baseline did not report.</summary>
    public const string NotRecorded = "not recorded";

    private const string Unknown = "unknown";

    public static string FormatTarget(BenchSetup setup) => $"{FormatAgent(setup)} at {FormatAddress(setup)}";

    public static string FormatAgent(BenchSetup setup) =>
        FormatProduct(setup.Product, setup.Version) + setup.Role switch { "server" => " server", "client" => " client agent", _ => "" };

    public static string FormatAddress(BenchSetup setup) => setup.Address + (setup.Datacenter.Length > 0 ? $" ({setup.Datacenter})" : "");

    /// <summary>Counts the servers that are alike, as in <c>3 x Consul.Fast 0.6.0 (4 cores each)</c>.</summary>
    public static string FormatServers(BenchSetup setup) => setup.Cluster switch
    {
        null => NotRecorded,
        { Servers: [] } => Unknown,
        { Servers: var servers } => string.Join(
            ", ",
            from server in servers
            group server by (server.Product, server.Version, server.Cores) into alike
            let count = alike.Count()
            orderby count descending
            select $"{count} x {FormatProduct(alike.Key.Product, alike.Key.Version)} ({FormatCores(alike.Key.Cores, count)})"),
    };

    public static string FormatTls(BenchSetup setup) =>
        setup.Cluster is { } cluster ? $"HTTP {FormatSwitch(cluster.HttpTls)}, RPC {FormatSwitch(cluster.RpcTls)}" : NotRecorded;

    public static string FormatAcls(BenchSetup setup) => setup.Cluster is { } cluster ? FormatSwitch(cluster.Acls) : NotRecorded;

    private static string FormatProduct(string product, string version) =>
        product.Length == 0 ? $"{Unknown} product" : $"{product} {(version.Length == 0 ? $"of {Unknown} version" : version)}";

    private static string FormatCores(double cores, int servers) =>
        cores > 0 ? FigureText.FormatCores(cores) + (servers > 1 ? " each" : "") : $"cores {Unknown}";

    private static string FormatSwitch(bool? isOn) => isOn switch { true => "on", false => "off", null => Unknown };
}
