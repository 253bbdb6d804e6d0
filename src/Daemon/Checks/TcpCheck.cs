using System.Net.Sockets;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks;

/// <summary>Passes if a TCP connection can be established.</summary>
internal sealed class TcpCheck(CheckEnvironment environment, CheckType type)
    : PeriodicCheck(environment, type, TimeSpan.FromSeconds(10))
{
    protected override async Task ProbeAsync(Deadline deadline)
    {
        try
        {
            if (!Dialer.TrySplit(Type.Tcp, out string host, out int port, out string error)) throw new DialException(error);
            if (Type.TcpUseTls)
            {
                var route = new Route(host, port, Tls: Environment.Tls.Create(Type), Policy: Environment.Addresses);
                using Connection connection = await Connection.OpenAsync(route, deadline).ConfigureAwait(false);
                Publish(CheckStatus.Passing, $"TCP+TLS connect {Type.Tcp}: Success");
                return;
            }

            using Socket socket = await Dialer.ConnectAsync(host, port, deadline, Environment.Addresses).ConfigureAwait(false);
            Publish(CheckStatus.Passing, $"TCP connect {Type.Tcp}: Success");
        }
        catch (DialException ex)
        {
            if (!Stopped) Environment.ResultLogger.SocketConnectionFailed(Type.CheckId, ex.Message);
            Publish(CheckStatus.Critical, ex.Message);
        }
    }
}
