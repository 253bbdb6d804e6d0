using System.Globalization;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Grpc;

/// <summary>
/// A server's public gRPC ports. A port that cannot be opened stays closed with a warning: configurations name these ports for tools that
/// the cluster may not use, and several servers on one host share their defaults. Started once, disposed once.
/// </summary>
internal sealed partial class GrpcPorts(AgentConfig config, GrpcServer server, TimerWheel timers, ILogger logger) : IAsyncDisposable
{
    private readonly ConnectionLimiter _limiter = new(config.Limits.RpcMaxConnectionsPerClient);
    private readonly List<TcpAcceptor> _acceptors = [];

    /// <summary>Opens the ports, and returns the gossip tags of those that are open.</summary>
    /// <param name="tls">Null if there is no usable certificate.</param>
    public IReadOnlyList<KeyValuePair<string, string>> Start(TlsContext? tls)
    {
        var tags = new List<KeyValuePair<string, string>>();
        if (Listen("ports.grpc", config.Addresses.Grpc, createHandshake: null)) tags.Add(Tag(ServerTags.GrpcPortTag, config.Ports.Grpc));
        if (tls is not null && Listen("ports.grpc_tls", config.Addresses.GrpcTls, tls.ForHttps))
            tags.Add(Tag(ServerTags.GrpcTlsPortTag, config.Ports.GrpcTls));
        return tags;
    }

    /// <summary>Applies the reloadable settings. Existing connections stay open.</summary>
    public void Reload(AgentConfig reloaded) => _limiter.Limit = reloaded.Limits.RpcMaxConnectionsPerClient;

    public async ValueTask DisposeAsync()
    {
        foreach (TcpAcceptor acceptor in _acceptors) await acceptor.DisposeAsync();
    }

    private static KeyValuePair<string, string> Tag(string name, int port) => new(name, port.ToString(CultureInfo.InvariantCulture));

    /// <returns>Whether any address is open.</returns>
    private bool Listen(string key, IReadOnlyList<ListenAddress> addresses, Func<TlsHandshake>? createHandshake)
    {
        int before = _acceptors.Count;
        var connections = new SingleProtocolServer(
            server.ServePublicAsync, createHandshake, config.Limits.RpcHandshakeTimeout, timers, logger);
        foreach (ListenAddress address in addresses)
        {
            try
            {
                if (address.EndPoint is null) LogClosed(logger, key, $"Unix sockets such as {address} are not supported");
                else _acceptors.Add(TcpAcceptor.Listen(address.EndPoint, connections, _limiter, logger, ConnectionUse.Client));
            }
            catch (IOException ex)
            {
                LogClosed(logger, key, ex.Message);
            }
        }

        return _acceptors.Count > before;
    }

    [LoggerMessage(5478, LogLevel.Warning, "a gRPC listener stays closed: key={Key} error={Error}")]
    private static partial void LogClosed(ILogger logger, string key, string error);
}
