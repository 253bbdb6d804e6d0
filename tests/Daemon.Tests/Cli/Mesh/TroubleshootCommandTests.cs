using System.Net;
using System.Net.Sockets;

namespace Consul.Fast.Daemon.Tests.Cli;

public sealed class TroubleshootCommandTests
{
    [Theory]
    [InlineData("-host=127.0.0.1", "")]
    [InlineData("-host=", "https://127.0.0.1:8501")]
    [InlineData("-host=", "127.0.0.1")]
    public async Task Ports_are_reported_in_order(string flag, string variable)
    {
        using Socket open = Bind(), closed = Bind();
        open.Listen();
        CliRun run = await CliRun.Create(
            ["troubleshoot", "ports", flag, $"-ports={GetPort(closed)},{GetPort(open)}"], new() { ["CONSUL_HTTP_ADDR"] = variable });
        string expected = $"TCP: Port {GetPort(closed)} on 127.0.0.1 is closed, unreachable, or the connection timed out.\n"
            + $"TCP: Port {GetPort(open)} on 127.0.0.1 is open.\n";
        Assert.Equal(new CliRun(0, expected, ""), run);
    }

    [Theory]
    [InlineData("", "x", "Name the host with -host or CONSUL_HTTP_ADDR")]
    [InlineData("a b", "x", "Invalid -host: \"a b\" is not a host name or an IP address")]
    [InlineData("127.0.0.1", "70000", "Invalid -ports: \"70000\" is not a number from 1 to 65535")]
    public async Task Invalid_input_is_named(string host, string ports, string error) =>
        Assert.Equal(new CliRun(1, "", error + "\n"), await CliRun.Create("troubleshoot", "ports", $"-host={host}", $"-ports={ports}"));

    private static Socket Bind()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return socket;
    }

    private static int GetPort(Socket socket) => ((IPEndPoint)socket.LocalEndPoint!).Port;
}
