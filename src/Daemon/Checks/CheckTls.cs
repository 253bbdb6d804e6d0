using System.Net.Security;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Net.Tls;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks;

/// <summary>The TLS settings for an agent's checks: either no client certificate, or the agent's certificate. Thread safe.</summary>
/// <param name="agent">The agent's certificates.</param>
internal sealed class CheckTls(TlsSource agent)
{
    private volatile string? _name;

    /// <summary>Sets whether checks use the agent's certificates.</summary>
    /// <param name="name">The default server name for checks that specify none; null to not use the agent's certificates.</param>
    public void UseAgent(string? name) => _name = name;

    public ProbeTls Create(CheckType type, SslApplicationProtocol? protocol = null)
    {
        string? name = _name;
        return new ProbeTls(type.TlsServerName.Length > 0 ? type.TlsServerName : name ?? "", type.TlsSkipVerify, protocol)
        {
            Agent = name is null ? null : agent,
            IsLenient = true,
        };
    }
}
