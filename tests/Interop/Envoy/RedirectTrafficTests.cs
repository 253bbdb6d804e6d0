using System.Net;
using System.Net.Sockets;
using Consul.Fast.Interop.Tests.Programs;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests.Envoy;

/// <summary>
/// Runs <c>connect redirect-traffic</c> with iptables, and checks where connections arrive. The command always runs inside one of the
/// test's two network namespaces, so it cannot change the host's rules.
/// </summary>
public sealed class RedirectTrafficTests : IDisposable
{
    private const string Inside = "192.0.2.1";
    private const string Outside = "192.0.2.2";

    private readonly IsolatedNetwork _inside = new();
    private readonly IsolatedNetwork _outside = new();
    private readonly Dictionary<string, Socket> _listeners = [];

    [IptablesFact]
    public async Task Flags_select_the_redirected_connections_and_a_second_run_replaces_the_rules()
    {
        await CreateNetworksAsync([80, 81, 15001, 20000], [90, 91]);
        await RedirectAsync("-proxy-uid=1234", "-exclude-inbound-port=81", "-exclude-outbound-port=91");
        Assert.Equal("inside:20000", await FindReceiverAsync(_outside, Inside, 80));
        Assert.Equal("inside:81", await FindReceiverAsync(_outside, Inside, 81));
        Assert.Equal("inside:15001", await FindReceiverAsync(_inside, Outside, 90));
        Assert.Equal("outside:91", await FindReceiverAsync(_inside, Outside, 91));
        Assert.Equal("inside:80", await FindReceiverAsync(_inside, "127.0.0.1", 80));

        // The test's own sockets belong to root.
        string[][] exemptions =
            [["-proxy-uid=0"], ["-proxy-uid=1234", "-exclude-uid=0"], ["-proxy-uid=1234", "-exclude-outbound-cidr=192.0.2.0/24"]];
        foreach (string[] flags in exemptions)
        {
            await RedirectAsync(flags);
            Assert.Equal("outside:90", await FindReceiverAsync(_inside, Outside, 90));
            Assert.Equal("inside:20000", await FindReceiverAsync(_outside, Inside, 81));
        }

        // A rule that iptables rejects leaves the previous rules in place.
        using var invalid = new RunningProgram("redirect-traffic", _inside);
        invalid.Start(ProgramFile.FullPath, "connect", "redirect-traffic", "-proxy-uid=1", "-proxy-inbound-port=70000");
        Assert.Equal(1, await invalid.WaitForExitAsync());
        Assert.Equal("inside:20000", await FindReceiverAsync(_outside, Inside, 80));
    }

    [IptablesFact]
    public async Task Ports_are_read_from_the_registration()
    {
        await CreateNetworksAsync([9102, 9103, 15002, 20001, 21400, 21500], []);
        using var agent = new RunningProgram("agent", _inside);
        agent.Start(ProgramFile.FullPath, "agent", "-dev", "-config-file", agent.WriteFile("web.json", """
            {"service": {"name": "web", "port": 80, "check": {"http": "http://127.0.0.1:80/health", "interval": "1h"},
             "connect": {"sidecar_service": {"port": 20000, "proxy": {"transparent_proxy": {"outbound_listener_port": 15002},
              "config": {"bind_port": "20001", "envoy_prometheus_bind_addr": "0.0.0.0:9102", "envoy_stats_bind_addr": "[::]:9103"},
              "expose": {"checks": true, "paths": [{"path": "/a", "local_path_port": 80, "listener_port": 21400}]}}}}}}
            """));
        await Until.True(() => agent.Log.Contains("agent running", StringComparison.OrdinalIgnoreCase), "the agent starts");
        await _inside.RunAsync([ProgramFile.FullPath, "connect", "redirect-traffic", "-proxy-uid=1234", "-proxy-id=web-sidecar-proxy"]);

        Assert.Equal("inside:20001", await FindReceiverAsync(_outside, Inside, 80));
        Assert.Equal("inside:15002", await FindReceiverAsync(_inside, Outside, 90));
        foreach (int port in (int[])[9102, 9103, 21400, 21500]) Assert.Equal($"inside:{port}", await FindReceiverAsync(_outside, Inside, port));
    }

    public void Dispose()
    {
        foreach (Socket listener in _listeners.Values) listener.Dispose();
        _inside.Dispose();
        _outside.Dispose();
    }

    private async Task CreateNetworksAsync(int[] insidePorts, int[] outsidePorts)
    {
        await _inside.RunAsync(["ip", "link", "add", "name", "eth0", "type", "veth", "peer", "name", "eth0", "netns", _outside.NamespacePath]);
        await ConfigureAsync(_inside, "inside", Inside, insidePorts);
        await ConfigureAsync(_outside, "outside", Outside, outsidePorts);

        async Task ConfigureAsync(IsolatedNetwork network, string name, string address, int[] ports)
        {
            await network.ConfigureAsync([]);
            await network.RunAsync(["ip", "address", "add", $"{address}/24", "dev", "eth0"]);
            await network.RunAsync(["ip", "link", "set", "eth0", "up"]);
            foreach (int port in ports)
            {
                Socket listener = _listeners[$"{name}:{port}"] = network.CreateSocket();
                listener.Bind(new IPEndPoint(IPAddress.Any, port));
                listener.Listen();
            }
        }
    }

    private Task RedirectAsync(params string[] flags) => _outside.RunAsync(
        [ProgramFile.FullPath, "connect", "redirect-traffic", $"-netns={_inside.NamespacePath}", "-proxy-inbound-port=20000", .. flags]);

    /// <summary>Connects, and returns the name of the listener that receives the connection.</summary>
    private async Task<string> FindReceiverAsync(IsolatedNetwork source, string address, int port)
    {
        using var deadline = new CancellationTokenSource(Until.Deadline);
        await using Stream connection = await source.ConnectAsync(address, port, deadline.Token);
        string? receiver = null;
        await Until.True(() => (receiver = _listeners.FirstOrDefault(static pair => pair.Value.Poll(0, SelectMode.SelectRead)).Key) is not null);
        using Socket accepted = await _listeners[receiver!].AcceptAsync(deadline.Token);
        return receiver!;
    }
}
