using System.Globalization;

namespace Consul.Fast.Chaos.Tests.Lab;

/// <summary>
/// A bridge with one network namespace per server. Traffic between servers can be dropped on ingress, so the sender gets no error. The test
/// runs on the bridge itself and can always reach every server. Not thread safe.
/// </summary>
internal sealed class LabNetwork : IDisposable
{
    public const string Prefix = "cfx";

    /// <summary>Routing rules are evaluated by priority: the drop rules first, then the local routing table.</summary>
    private const string DropPriority = "5";
    private const string LocalPriority = "10";

    private static readonly Lock s_subnets = new();
    private static int s_labs;

    private readonly string _subnet = FreeSubnet();
    private readonly int _servers;
    private readonly HashSet<(int From, int To)> _dropped = [];

    private LabNetwork(string name, int servers) => (Name, _servers) = (name, servers);

    /// <summary>The bridge's name, which is also the prefix of all other device and namespace names.</summary>
    public string Name { get; }

    /// <summary>Builds a name from the process ID and one letter, because device names must be short.</summary>
    public static string NewName() =>
        string.Create(CultureInfo.InvariantCulture, $"{Prefix}{Environment.ProcessId}{(char)('a' + (Interlocked.Increment(ref s_labs) % 26))}");

    public static LabNetwork Create(string name, int servers)
    {
        using Lock.Scope choosing = s_subnets.EnterScope();
        var network = new LabNetwork(name, servers);
        try
        {
            Tool.Run("ip", "link", "add", name, "type", "bridge");
            Tool.Run("ip", "addr", "add", $"{network._subnet}.1/24", "dev", name);
            Tool.Run("ip", "link", "set", name, "up");
            for (int server = 0; server < servers; server++) network.AddNamespace(server);
            return network;
        }
        catch
        {
            network.Dispose();
            throw;
        }
    }

    /// <summary>The test process's own address on the bridge.</summary>
    public string Home => $"{_subnet}.1";

    public string Address(int server) => string.Create(CultureInfo.InvariantCulture, $"{_subnet}.{server + 11}");

    public string Namespace(int server) => string.Create(CultureInfo.InvariantCulture, $"{Name}n{server}");

    /// <summary>Drops all further traffic from one server to another.</summary>
    public void Drop(int from, int to)
    {
        if (from == to || !_dropped.Add((from, to))) return;
        Tool.Run("ip", "-n", Namespace(to), "rule", "add", "pref", DropPriority, "from", Address(from), "blackhole");
    }

    public void Deliver(int from, int to)
    {
        if (!_dropped.Remove((from, to))) return;
        Tool.Run("ip", "-n", Namespace(to), "rule", "del", "pref", DropPriority, "from", Address(from), "blackhole");
    }

    /// <summary>True if traffic between the two servers is dropped in either direction.</summary>
    public bool IsCut(int one, int other) => _dropped.Contains((one, other)) || _dropped.Contains((other, one));

    public void HealAll()
    {
        foreach ((int from, int to) in _dropped.ToArray()) Deliver(from, to);
    }

    public void Dispose()
    {
        for (int server = 0; server < _servers; server++)
        {
            // Deleting the namespace would also remove the link, but asynchronously.
            Tool.TryRun(out _, "ip", "link", "del", $"{Namespace(server)}c");
            Tool.TryRun(out _, "ip", "netns", "del", Namespace(server));
        }

        Tool.TryRun(out _, "ip", "link", "del", Name);
    }

    private void AddNamespace(int server)
    {
        string name = Namespace(server);
        string cable = $"{name}c";
        Tool.Run("ip", "netns", "add", name);
        Tool.Run("ip", "link", "add", cable, "type", "veth", "peer", "name", "eth0", "netns", name);
        Tool.Run("ip", "link", "set", cable, "master", Name, "up");
        Tool.Run("ip", "-n", name, "addr", "add", $"{Address(server)}/24", "dev", "eth0");
        Tool.Run("ip", "-n", name, "link", "set", "eth0", "up");
        Tool.Run("ip", "-n", name, "link", "set", "lo", "up");
        Tool.Run("ip", "-n", name, "rule", "add", "pref", LocalPriority, "from", "all", "lookup", "local");
        Tool.Run("ip", "-n", name, "rule", "del", "pref", "0");
    }

    /// <summary>Derives a subnet from the process ID, skipping subnets that other runs use.</summary>
    private static string FreeSubnet()
    {
        // The runtime's enumeration of interfaces can throw while other tests delete theirs.
        if (!Tool.TryRun(out string addresses, "ip", "-4", "-oneline", "addr", "show")) throw new InvalidOperationException(addresses);
        for (int attempt = 0; attempt < 256; attempt++)
        {
            string subnet = string.Create(CultureInfo.InvariantCulture, $"10.214.{(Environment.ProcessId + attempt) % 256}");
            if (!addresses.Contains($" {subnet}.1/", StringComparison.Ordinal)) return subnet;
        }

        throw new InvalidOperationException("No subnet of 10.214.0.0/16 is free.");
    }
}
