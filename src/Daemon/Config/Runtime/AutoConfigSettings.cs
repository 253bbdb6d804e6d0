using System.Net;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>
/// Auto-config settings. Servers issue settings, an ACL token and a certificate to client agents that present an intro token.
/// </summary>
internal sealed class AutoConfigSettings
{
    /// <summary>Whether this client requests its configuration from the servers.</summary>
    public bool Enabled { get; init; }

    public string IntroToken { get; init; } = "";

    /// <summary>Read on each attempt if there is no <see cref="IntroToken"/>.</summary>
    public string IntroTokenFile { get; init; } = "";

    public IReadOnlyList<string> ServerAddresses { get; init; } = [];

    /// <summary>Additional DNS SANs for the certificate.</summary>
    public IReadOnlyList<string> DnsSans { get; init; } = [];

    /// <summary>Additional IP SANs for the certificate.</summary>
    public IReadOnlyList<IPAddress> IpSans { get; init; } = [];

    /// <summary>Whether this server authorizes auto-config requests.</summary>
    public bool Authorizes { get; init; }

    /// <summary>The configuration of the <c>jwt</c> auth method that validates intro tokens.</summary>
    public FreeMap? Method { get; init; }

    /// <summary>Filter expressions that the claims must all satisfy. They may contain <c>${node}</c> and <c>${segment}</c>.</summary>
    public IReadOnlyList<string> ClaimAssertions { get; init; } = [];
}
