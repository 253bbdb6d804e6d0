using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.JoinTokens;

/// <summary>The content of <c>acl.join_token</c>. Operators store tokens, so a field must keep its name and meaning.</summary>
[ConsulStruct]
internal sealed record JoinToken
{
    public string Datacenter { get; init; } = "";

    /// <summary>The secret ID of the ACL token that admits clients. Of the server tokens, only the first has it.</summary>
    public string JoinSecret { get; init; } = "";

    /// <summary>Identifies the key of one of the cluster's CAs. Only in a client token.</summary>
    public string CaHash { get; init; } = "";

    /// <summary>
    /// When a client token expires, in Unix seconds; 0 for never. It only explains a denial, because the servers delete an expired token.
    /// </summary>
    public long Expiry { get; init; }

    /// <summary>An issuer with the CA history, in PEM. Only in a server token.</summary>
    public string Issuer { get; init; } = "";

    /// <summary>Only in a server token.</summary>
    public string GossipKey { get; init; } = "";

    /// <summary>The names by which operators reach the servers over HTTPS. Only in a server token.</summary>
    public IReadOnlyList<string>? DnsNames { get; init; }

    /// <summary>Only in the first server token, which alone can form an empty cluster.</summary>
    public string ManagementSecret { get; init; } = "";

    public bool IsForServer => Issuer.Length > 0;

    public string Kind => IsForServer ? "server" : "client";

    public override string ToString() => $"{Kind} token of {Datacenter}";
}
