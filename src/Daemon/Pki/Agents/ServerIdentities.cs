using System.Net;

namespace Consul.Fast.Daemon.Pki.Agents;

/// <summary>The names and addresses that a client's certificate must not have.</summary>
/// <param name="Domain">The cluster's domain, without a trailing dot.</param>
/// <param name="Servers">The names and addresses of the datacenter's servers.</param>
internal sealed record ServerIdentities(string Domain, IReadOnlyList<(string Name, IPAddress Address)> Servers)
{
    /// <summary>Matches <c>server.DC.DOMAIN</c> of every datacenter, the names below it, and the wildcards that cover them.</summary>
    public bool IsServerName(string name)
    {
        name = name.TrimEnd('.');
        if (name.Equals("localhost", StringComparison.OrdinalIgnoreCase)) return false;
        if (Servers.Any(server => server.Name.Equals(name, StringComparison.OrdinalIgnoreCase))) return true;
        if (name.Contains('*', StringComparison.Ordinal)) return true;
        return name.EndsWith($".{Domain}", StringComparison.OrdinalIgnoreCase)
            && name[..^(Domain.Length + 1)].Split('.') is [.., var role, _] && role.Equals("server", StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Every agent's certificate has the loopback address.</summary>
    public bool IsServerAddress(IPAddress address)
    {
        if (address.IsIPv4MappedToIPv6) address = address.MapToIPv4();
        return !address.Equals(IPAddress.Loopback) && !address.Equals(IPAddress.IPv6Loopback)
            && Servers.Any(server => server.Address.Equals(address));
    }
}
