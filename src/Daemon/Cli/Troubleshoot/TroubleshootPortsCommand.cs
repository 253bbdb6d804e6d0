using System.Globalization;
using System.Net.Sockets;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Troubleshoot;

/// <summary><c>consul troubleshoot ports</c>: reports which TCP ports of a host accept connections.</summary>
internal sealed class TroubleshootPortsCommand : FlagCommand
{
    private const string AddressVariable = "CONSUL_HTTP_ADDR";

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    private readonly Flag<string> _host;
    private readonly Flag<string> _ports;

    public TroubleshootPortsCommand()
    {
        _host = Flags.String("host", $"The host name or IP `address` to check. Defaults to the host in {AddressVariable}.");
        _ports = Flags.String("ports", "The `ports` to check, separated by commas.", "8300,8301,8302,8500,8501,8502,8503,8600");
    }

    public override string Name => "troubleshoot ports";

    public override string Synopsis => "Checks which TCP ports of a host are open";

    protected override string Usage => """
        Usage: consul-fast troubleshoot ports [options]

          Connects to each TCP port of a host, by default those of a server, and prints
          whether it is open. UDP, which gossip and DNS also use, is not checked. A
          closed port does not change the exit code.

              $ consul-fast troubleshoot ports -host=10.0.0.1
              $ consul-fast troubleshoot ports -host=10.0.0.1 -ports=8300,8301
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments.Length > 0) return FailWithHelp(context, "This command takes no arguments: name the host with -host");
        string host = _host.Value.Length > 0 ? _host.Value : FindHost(context.Environment(AddressVariable) ?? "");
        if (host.Length == 0) return context.Fail($"Name the host with -host or {AddressVariable}");
        if (Uri.CheckHostName(host) == UriHostNameType.Unknown)
            return context.Fail($"Invalid -host: {GoText.Quote(host)} is not a host name or an IP address");
        var ports = new List<int>();
        foreach (string text in _ports.Value.Split(',', StringSplitOptions.TrimEntries))
        {
            if (!ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ushort port) || port == 0)
                return context.Fail($"Invalid -ports: {GoText.Quote(text)} is not a number from 1 to 65535");
            ports.Add(port);
        }

        bool[] open = await Task.WhenAll(ports.Select(port => IsOpenAsync(host, port, context.Cancellation)));
        foreach ((int port, bool isOpen) in ports.Zip(open))
        {
            string state = isOpen ? "open" : "closed, unreachable, or the connection timed out";
            context.Out.WriteLine($"TCP: Port {port} on {host} is {state}.");
        }

        return ExitCode.Success;
    }

    /// <summary>Returns the host of an agent address, or an empty string if it has none, like a Unix socket.</summary>
    private static string FindHost(string address) =>
        Uri.TryCreate(address.Contains("://", StringComparison.Ordinal) ? address : "http://" + address, UriKind.Absolute, out Uri? uri)
            && uri.Scheme is "http" or "https" ? uri.DnsSafeHost : "";

    private static async Task<bool> IsOpenAsync(string host, int port, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(s_timeout);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(host, port, deadline.Token);
            return true;
        }
        catch (Exception ex) when (ex is SocketException || (ex is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            return false;
        }
    }
}
