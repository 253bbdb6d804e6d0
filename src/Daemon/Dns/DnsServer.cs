using System.Net;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Dns.Listeners;
using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Telemetry;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Dns;

/// <summary>The agent's DNS interface: its listeners and their responder. Started once and disposed once.</summary>
internal sealed class DnsServer : IAsyncDisposable
{
    private readonly IReadOnlyList<IPEndPoint> _addresses;
    private readonly Responder _responder;
    private readonly PendingQueries _late;
    private readonly StreamListener _streams;
    private readonly ILogger _logger;
    private readonly List<DatagramListener> _datagrams = [];
    private readonly List<TcpAcceptor> _acceptors = [];

    public DnsServer(AgentConfig config, Responder responder, TimerWheel timers, ILogger logger)
    {
        _addresses = [.. config.Addresses.GetDnsListeners()];
        _responder = responder;
        _late = new PendingQueries(responder, logger);
        _streams = new StreamListener(_late, timers, logger);
        _logger = logger;
    }

    public Responder Responder => _responder;

    /// <summary>Also serves the queries that arrive over gRPC.</summary>
    public void AddTo(GrpcRouter router) => new DnsGrpcService(_late).AddTo(router);

    /// <summary>Starts listening on all addresses.</summary>
    /// <exception cref="IOException">An address cannot be bound; the message gives the address and the cause.</exception>
    public void Start()
    {
        foreach (IPEndPoint address in _addresses)
        {
            var datagrams = DatagramListener.Bind(address, _late, _logger);
            _datagrams.Add(datagrams);
            datagrams.Start();
            DnsLog.Started(_logger, datagrams.LocalEndPoint, "udp");
            // With port 0, TCP uses the port that the OS chose for UDP.
            var stream = TcpAcceptor.Listen(datagrams.LocalEndPoint, _streams, new ConnectionLimiter(0), _logger, ConnectionUse.Client);
            _acceptors.Add(stream);
            DnsLog.Started(_logger, stream.LocalEndPoint, "tcp");
        }
    }

    public IEnumerable<StatGroup> GetStats() => _responder.GetStats();

    /// <summary>Applies the reloadable settings.</summary>
    public void Reload(AgentConfig config) => _responder.Reload(config);

    public async ValueTask DisposeAsync()
    {
        _late.Stop();
        foreach (DatagramListener datagrams in _datagrams) await datagrams.DisposeAsync();
        foreach (TcpAcceptor acceptor in _acceptors) await acceptor.DisposeAsync();
    }
}
