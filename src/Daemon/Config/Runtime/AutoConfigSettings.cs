using System.Net;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>Settings, token and certificate of client agents, which the servers hand out to who brings an intro token.</summary>
internal sealed class AutoConfigSettings
{
    /// <summary>This client asks for them.</summary>
    public bool Enabled { get; init; }

    public string IntroToken { get; init; } = "";

    /// <summary>Read at each attempt, when there is no <see cref="IntroToken"/>.</summary>
    public string IntroTokenFile { get; init; } = "";

    public IReadOnlyList<string> ServerAddresses { get; init; } = [];

    /// <summary>More names for the certificate.</summary>
    public IReadOnlyList<string> DnsSans { get; init; } = [];

    /// <summary>More addresses for it.</summary>
    public IReadOnlyList<IPAddress> IpSans { get; init; } = [];

    /// <summary>This server hands them out.</summary>
    public bool Authorizes { get; init; }

    /// <summary>How intro tokens are checked: the settings of an auth method of type <c>jwt</c>.</summary>
    public FreeMap? Method { get; init; }

    /// <summary>Filter expressions over the claims, with <c>${node}</c> and <c>${segment}</c> in them; all must hold.</summary>
    public IReadOnlyList<string> ClaimAssertions { get; init; } = [];
}
