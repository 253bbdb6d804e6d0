using System.Net;

namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>Auto-encrypt settings. Servers issue TLS certificates to client agents.</summary>
internal sealed record AutoEncryptConfig
{
    /// <summary>Whether this client gets its certificate from the servers.</summary>
    public bool Tls { get; init; }

    /// <summary>Whether this server issues certificates to clients.</summary>
    public bool AllowTls { get; init; }

    /// <summary>Additional DNS SANs for the certificate.</summary>
    public IReadOnlyList<string> DnsSan { get; init; } = [];

    /// <summary>Additional IP SANs for the certificate.</summary>
    public IReadOnlyList<IPAddress> IpSan { get; init; } = [];
}
