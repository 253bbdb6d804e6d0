using System.Net.Sockets;
using System.Text;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests.Dns;

/// <summary>Tests programs that discover services through the agent's DNS interface, directly or through a resolver.</summary>
public sealed class ResolverTests(SharedAgent shared) : IClassFixture<SharedAgent>
{
    /// <summary>Runs in separate namespaces, where the agent listens on port 53 and is the only name server.</summary>
    private const string GetentScript = """
        set -e
        ip link set lo up
        # With loopback alone the system takes itself for one without IPv4 and asks nobody.
        ip addr add 192.0.2.254/32 dev lo
        mount --bind "$2/resolv.conf" /etc/resolv.conf
        mount --bind "$2/nsswitch.conf" /etc/nsswitch.conf
        "$1" agent -dev -dns-port=53 > "$2/log" &
        trap "kill $!; wait $! || true" EXIT
        for i in $(seq 300); do "$1" services register -name=web -address=192.0.2.7 -port=80 > /dev/null 2>&1 && break; sleep 0.05; done
        for i in $(seq 300); do getent ahostsv4 web.service > /dev/null && break; sleep 0.05; done
        getent ahostsv4 web.service
        getent hosts 192.0.2.7
        """;

    private Agent Agent => shared.Agent;

    [PeerFact(DnsProgram.Dig)]
    public async Task Dig_resolves_services()
    {
        await Register("dug", "192.0.2.1", 81);
        Assert.Equal("192.0.2.1\n", await DnsProgram.DigAsync(Agent.DnsPort, "dug.service.consul", "+short"));
        Assert.Equal("1 1 81 c0000201.addr.dc1.consul.\n", await DnsProgram.DigAsync(Agent.DnsPort, "+tcp", "+short", "_dug._tcp.service.consul", "SRV"));
        Assert.Equal("dug.service.dc1.consul.\n", await DnsProgram.DigAsync(Agent.DnsPort, "+short", "-x", "192.0.2.1"));
        string full = await DnsProgram.DigAsync(Agent.DnsPort, "+subnet=192.0.2.0/24", "no.node.consul", "AAAA");
        Assert.Contains("status: NXDOMAIN", full);
        Assert.Contains("CLIENT-SUBNET: 192.0.2.0/24/0", full);
        Assert.DoesNotContain("WARNING: ", full.Replace("WARNING: recursion requested but not available", "", StringComparison.Ordinal));
    }

    [PeerFact(DnsProgram.Dnsmasq)]
    public async Task Dnsmasq_forwards_queries()
    {
        await Register("masked", "192.0.2.2", 82);
        int port = Ports.Free();
        using DnsProgram dnsmasq = DnsProgram.Start(
            DnsProgram.Dnsmasq, Agent.Folder, "--keep-in-foreground", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--pid-file=", "--user=root",
            "--listen-address=127.0.0.1", "--bind-interfaces", $"--port={port}", $"--server=/consul/127.0.0.1#{Agent.DnsPort}");
        await ResolvesThrough(port, "masked", "192.0.2.2");
    }

    [PeerFact(DnsProgram.Unbound)]
    public async Task Unbound_forwards_queries()
    {
        await Register("bound", "192.0.2.3", 83);
        int port = Ports.Free();
        string file = Path.Combine(Agent.Folder, "unbound.conf");
        await File.WriteAllTextAsync(file, $"""
            server:
                interface: 127.0.0.1
                port: {port}
                username: ""
                chroot: ""
                directory: "{Agent.Folder}"
                pidfile: ""
                use-syslog: no
                do-daemonize: no
                do-not-query-localhost: no
                module-config: "iterator"
            remote-control:
                control-enable: no
            stub-zone:
                name: "consul"
                stub-addr: 127.0.0.1@{Agent.DnsPort}
            """);
        using DnsProgram unbound = DnsProgram.Start(DnsProgram.Unbound, Agent.Folder, "-d", "-c", file);
        await ResolvesThrough(port, "bound", "192.0.2.3");
    }

    [PeerFact(DnsProgram.Dig)]
    public async Task System_resolver_resolves_services()
    {
        string folder = Leftovers.NewFolder("getent");
        await File.WriteAllTextAsync(Path.Combine(folder, "resolv.conf"), "nameserver 127.0.0.1\nsearch consul\n");
        await File.WriteAllTextAsync(Path.Combine(folder, "nsswitch.conf"), "hosts: dns\n");
        string output = await DnsProgram.RunAsync("unshare", "--net", "--mount", "bash", "-c", GetentScript, "getent", ProgramFile.FullPath, folder);
        Assert.Contains("192.0.2.7       STREAM web.service.consul", output);
        Assert.Matches(@"192\.0\.2\.7 +web\.service\.dc1\.consul", output);
    }

    /// <summary>HAProxy adds and removes backend servers as service instances are registered and deregistered.</summary>
    [PeerFact(DnsProgram.HaProxy)]
    public async Task HaProxy_follows_a_service()
    {
        string file = Path.Combine(Agent.Folder, "haproxy.cfg"), socket = Path.Combine(Agent.Folder, "haproxy.sock");
        await File.WriteAllTextAsync(file, $"""
            global
                stats socket {socket} mode 600 level admin
            resolvers consul
                nameserver agent 127.0.0.1:{Agent.DnsPort}
                accepted_payload_size 8192
                timeout resolve 100ms
                timeout retry 200ms
                hold valid 100ms
                hold obsolete 100ms
                hold nx 100ms
            defaults
                mode tcp
                timeout connect 1s
                timeout client 1s
                timeout server 1s
            listen web
                bind unix@{Path.Combine(Agent.Folder, "web.sock")}
                server-template web 4 _balanced._tcp.service.consul resolvers consul resolve-prefer ipv4 init-addr none

            """);
        await Register("balanced", "192.0.2.11", 91, "b1");
        using DnsProgram haproxy = DnsProgram.Start(DnsProgram.HaProxy, Agent.Folder, "-f", file, "-db");
        await Sees("192.0.2.11:91");
        await Register("balanced", "192.0.2.12", 92, "b2");
        await Sees("192.0.2.11:91 192.0.2.12:92");
        Assert.Equal(200, (await Agent.Api.Put("/v1/agent/service/deregister/b1")).Status);
        await Sees("192.0.2.12:92");

        async Task Sees(string servers)
        {
            string seen = "";
            try
            {
                await Until.True(async () => (seen = await ServersAsync(socket)) == servers, servers);
            }
            catch (TimeoutException ex)
            {
                throw new TimeoutException($"{ex.Message}, but saw: {seen}\n{haproxy.Output.Text}", ex);
            }
        }
    }

    /// <summary>Returns the sorted addresses and ports of HAProxy's backend servers.</summary>
    private static async Task<string> ServersAsync(string path)
    {
        if (!File.Exists(path)) return "";
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path));
        }
        catch (SocketException ex) when (ex.SocketErrorCode == SocketError.ConnectionRefused)
        {
            // HAProxy creates the socket's file before it listens.
            return "";
        }

        await using var stream = new NetworkStream(socket);
        await stream.WriteAsync("show servers state web\n"u8.ToArray());
        using var reader = new StreamReader(stream, Encoding.UTF8);
        // Column 5 is the address and column 19 the port. Servers without an address are skipped.
        IEnumerable<string[]> rows = (await reader.ReadToEndAsync()).Split('\n').Where(static line => line.Contains(" web ", StringComparison.Ordinal))
            .Select(static line => line.Split(' '));
        return string.Join(' ', rows.Where(static row => row[4].StartsWith("192.", StringComparison.Ordinal)).Select(static row => $"{row[4]}:{row[18]}").Order());
    }

    private async Task Register(string service, string address, int port, string? id = null)
    {
        string body = $$"""{"ID":"{{id ?? service}}","Name":"{{service}}","Port":{{port}},"Address":"{{address}}"}""";
        Assert.Equal(200, (await Agent.Api.Put("/v1/agent/service/register", body)).Status);
        await Until.True(
            async () => (await Agent.Api.Get($"/v1/catalog/service/{service}")).Text.Contains($"\"{address}\"", StringComparison.Ordinal), "the service in the catalog");
    }

    private static async Task ResolvesThrough(int port, string service, string address)
    {
        string response = "";
        await Until.True(async () => (response = await DnsProgram.DigAsync(port, "+short", $"{service}.service.consul")).StartsWith(address, StringComparison.Ordinal), service);
        Assert.Equal($"{address}\n", response);
        Assert.Contains($" {address.Split('.').Select(int.Parse).Aggregate("", static (text, part) => text + part.ToString("x2"))}.addr.dc1.consul.",
            await DnsProgram.DigAsync(port, "+short", $"{service}.service.consul", "SRV"));
        Assert.Contains("status: NXDOMAIN", await DnsProgram.DigAsync(port, "nothing.service.consul"));
    }
}
