using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Dns.Wire;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>Resolves a test service over UDP. Each connection is a socket with one query in flight.</summary>
internal sealed class DnsWorkload(BenchTarget target, BenchData data) : RequestWorkload(target, data)
{
    private const int FirstAttempts = 5;

    private static readonly TimeSpan s_retryInterval = TimeSpan.FromMilliseconds(500);

    private readonly List<DnsChannel> _sockets = [];
    private IPEndPoint _address = null!;
    private byte[] _name = [];

    public override string Title => $"resolving a service with {WorkloadRequests.Instances} instances";

    protected override string[] Resources => ["key", "node", "service"];

    public override ValueTask DisposeAsync()
    {
        foreach (DnsChannel socket in _sockets) socket.Dispose();
        return base.DisposeAsync();
    }

    protected override async Task<ConnectionBudget?> InspectAsync()
    {
        BenchAgent agent = (await Target.ReadAgentAsync(isRequired: true))!;
        _address = Flags.DnsAddress ?? FindAddress(agent);
        string name = $"{Requests.Service}.service.{GetDatacenter(agent)}.{agent.Domain}";
        _name = DnsName.Parse(name) ?? throw new CallFailedException($"{name} is not a valid DNS name");
        return null;
    }

    /// <summary>Waits until the service resolves, because DNS reads from any server, and with the agent's own token.</summary>
    protected override async Task CreateDataAsync()
    {
        await Requests.RegisterInstancesAsync();
        BenchExchange exchange = CreateExchange(0);
        for (int attempt = 1; await FindProblemAsync(exchange) is { } problem; attempt++)
        {
            if (attempt == FirstAttempts) throw new CallFailedException($"failed to resolve the test service at {_address}: {problem}");
            await Task.Delay(s_retryInterval, Target.Interrupted);
        }
    }

    protected override Task ConnectAsync(int count, CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>A socket needs no round trip to open, so a step needs none in advance.</summary>
    protected override Task<TimeSpan> MeasureRoundTripAsync() => Task.FromResult(TimeSpan.Zero);

    protected override BenchExchange CreateExchange(int connection)
    {
        if (connection == _sockets.Count) _sockets.Add(new DnsChannel(_address, _name, Flags.Grace));
        return _sockets[connection].ExchangeAsync;
    }

    private static IPEndPoint FindAddress(BenchAgent agent)
    {
        foreach (IPEndPoint listener in agent.DnsAddresses)
        {
            if (listener.Address.Equals(IPAddress.Any) || listener.Address.Equals(IPAddress.IPv6Any))
                return new IPEndPoint(agent.Address ?? IPAddress.Loopback, listener.Port);
            if (agent.IsLocal || !IPAddress.IsLoopback(listener.Address)) return listener;
        }

        throw new CallFailedException(agent.DnsAddresses.Length == 0 ? "the agent does not serve DNS; set its ports.dns, or pass -dns-addr"
            : "the agent serves DNS only on loopback; run bench on the agent's host with a loopback -http-addr, or pass -dns-addr");
    }

    private async Task<string?> FindProblemAsync(BenchExchange exchange)
    {
        try
        {
            return await exchange(Target.Interrupted) is { } rejection
                ? $"{rejection}; with ACLs, the agent's DNS or default token needs node:read and service:read" : null;
        }
        catch (Exception ex) when (ex is SocketException or TimeoutException)
        {
            return $"{ex.Message}; pass the agent's DNS address with -dns-addr";
        }
    }
}
