using System.Diagnostics;
using System.Net;

namespace Consul.Fast.Interop.Tests;

/// <summary>
/// A virtual network on this machine: a bridge that carries the addresses of the in-process nodes, plus islands, which are network
/// namespaces attached by a veth link that can be taken down. Requires root. Names and addresses include the process ID.
/// </summary>
internal sealed class NetworkLab : IDisposable
{
    private readonly string _bridge;
    private readonly string _subnet;
    private readonly List<string> _islands = [];

    private NetworkLab()
    {
        int id = Environment.ProcessId;
        _bridge = $"cf{id % 100_000}";
        _subnet = $"10.213.{id % 256}";
    }

    /// <param name="homes">The number of addresses for this process. Host numbers start at 1.</param>
    /// <exception cref="InvalidOperationException">
    /// The user is not root, the ip command is missing, or the kernel rejects the setup.
    /// </exception>
    public static NetworkLab Create(int homes)
    {
        if (Environment.UserName != "root")
        {
            throw new InvalidOperationException(
                "NETWORK NAMESPACES NEED ROOT: partitions between serf agents and our nodes were NOT tested. Run this test as root.");
        }

        var lab = new NetworkLab();
        try
        {
            Ip("link", "add", lab._bridge, "type", "bridge");
            for (int home = 1; home <= homes; home++) Ip("addr", "add", $"{lab.Address(home)}/24", "dev", lab._bridge);
            Ip("link", "set", lab._bridge, "up");
            return lab;
        }
        catch
        {
            lab.Dispose();
            throw;
        }
    }

    public IPAddress Address(int host) => IPAddress.Parse($"{_subnet}.{host}");

    /// <summary>Creates an island with the given range of addresses.</summary>
    /// <returns>The name of the island's network namespace.</returns>
    public string AddIsland(int firstHost, int hosts)
    {
        string island = $"{_bridge}x{_islands.Count}";
        Ip("netns", "add", island);
        _islands.Add(island);
        Ip("link", "add", Cable(island), "type", "veth", "peer", "name", "eth0", "netns", island);
        Ip("link", "set", Cable(island), "master", _bridge, "up");
        for (int host = firstHost; host < firstHost + hosts; host++) Ip("-n", island, "addr", "add", $"{Address(host)}/24", "dev", "eth0");
        Ip("-n", island, "link", "set", "eth0", "up");
        Ip("-n", island, "link", "set", "lo", "up");
        return island;
    }

    public static void Cut(string island) => Ip("link", "set", Cable(island), "down");

    public static void Heal(string island) => Ip("link", "set", Cable(island), "up");

    public void Dispose()
    {
        // Deleting the namespace also deletes its veth link.
        foreach (string island in _islands) TryIp(out _, "netns", "del", island);
        TryIp(out _, "link", "del", _bridge);
    }

    private static string Cable(string island) => $"{island}c";

    private static void Ip(params string[] words)
    {
        if (!TryIp(out string error, words)) throw new InvalidOperationException($"ip {string.Join(' ', words)}: {error}");
    }

    private static bool TryIp(out string error, params string[] words)
    {
        using Process process = Process.Start(new ProcessStartInfo("ip", words) { RedirectStandardError = true })!;
        error = process.StandardError.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode == 0;
    }
}
