using System.Net;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;

namespace Consul.Fast.Daemon.Watch;

/// <summary>Determines how an agent connects to its own HTTP API: HTTPS if possible, then HTTP, then a Unix socket.</summary>
internal static class LocalApiAddress
{
    /// <summary>Returns the client settings, or null if the agent has no HTTP API.</summary>
    public static ClientSettings? Settings(AgentConfig config)
    {
        if ((config.HasHttpsCertificate || config.Addresses.Http.Count == 0) && Find(config.Addresses.Https) is { } https)
        {
            TlsConfig tls = config.Tls.ForHttps();
            return At($"https://{https}") with
            {
                SslVerify = tls.VerifyOutgoing,
                CaFile = tls.CaFile,
                CaPath = tls.CaPath,
                ClientCert = tls.CertFile,
                ClientKey = tls.KeyFile,
            };
        }

        if (Find(config.Addresses.Http) is { } http) return At($"http://{http}");
        IEnumerable<ListenAddress> all = config.Addresses.Http.Concat(config.Addresses.Https);
        return all.FirstOrDefault(static address => address.UnixPath is not null) is { } socket ? At($"unix://{socket.UnixPath}") : null;
    }

    private static ClientSettings At(string address) => new() { Address = address, UseProxy = false };

    /// <summary>Returns the first specific listen address, or the loopback address if there are only wildcard addresses.</summary>
    private static IPEndPoint? Find(IReadOnlyList<ListenAddress> listeners)
    {
        IPEndPoint[] all = [.. listeners.Select(static address => address.EndPoint).OfType<IPEndPoint>()];
        if (Array.Find(all, static point => !IsAny(point)) is { } own) return own;
        if (all.Length == 0) return null;
        return new IPEndPoint(all[0].Address.Equals(IPAddress.Any) ? IPAddress.Loopback : IPAddress.IPv6Loopback, all[0].Port);
    }

    private static bool IsAny(IPEndPoint point) => point.Address.Equals(IPAddress.Any) || point.Address.Equals(IPAddress.IPv6Any);
}
