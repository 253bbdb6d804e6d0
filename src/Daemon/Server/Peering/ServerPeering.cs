using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server.Connect;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>A server's cluster peering subsystem. Until a peering exists, it only watches the table of peerings.</summary>
internal sealed class ServerPeering
{
    private readonly PeerContext _context;
    private readonly PeerStreamManager _streams;
    private readonly BackgroundTask _renewal;
    private PeeringCertificate? _certificate;

    /// <summary>Registers the peering RPCs and creates the leader routines.</summary>
    public ServerPeering(RpcContext rpc, MethodTable methods, ConnectCaService signing)
    {
        _context = new PeerContext(rpc);
        _streams = new PeerStreamManager(_context);
        _renewal = new BackgroundTask("peering certificate", _context.Time, _context.Logger);
        new PeerCredentialService(_context, signing).AddTo(methods);
        Routines = [_streams, PeeringServices.AddTo(methods, rpc, _streams)];
    }

    public IReadOnlyList<ILeaderRoutine> Routines { get; }

    /// <summary>Returns null if this server does not accept peers. Must be called once, before <see cref="Start"/>.</summary>
    /// <param name="services">Forwards RPCs to the leader.</param>
    public IPeerListener? CreateListener(GrpcHost host, RpcServices services)
    {
        if (!_context.Server.Config.AcceptsPeers) return null;
        _certificate = new PeeringCertificate(_context, services);
        return new PeerAcceptor(_context, _streams, _certificate, services, host.CreateRouter());
    }

    public void Start()
    {
        if (_certificate is not null) _renewal.StartOnThreadPool(_certificate.RenewAsync);
    }

    public ValueTask StopAsync() => _renewal.StopAsync();
}
