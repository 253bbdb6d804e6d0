using System.Net;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Config.JoinTokens;
using Consul.Fast.Daemon.Pki.Agents;

namespace Consul.Fast.Daemon.Cli.Credentials;

/// <summary>What a host's certificate identifies.</summary>
internal sealed record HostIdentity(string Name, string Datacenter, IPAddress Address, bool IsServer)
{
    /// <summary>A host name has no dots, so it cannot be mistaken for this name.</summary>
    public string RoleName => IsServer ? RoleNames.GetServer(Datacenter) : RoleNames.GetClient(Datacenter);

    public string[] DnsNames => IsServer ? [RoleName, $"{Name}.{RoleName}", Name, "localhost"] : [RoleName, Name, "localhost"];

    public IPAddress[] Addresses => [.. new[] { Address, IPAddress.Loopback }.Distinct()];

    /// <summary>Returns null if the certificate was not created by <c>init</c>.</summary>
    public static HostIdentity? Read(string name, X509Certificate2 certificate) =>
        CertificateNaming.ReadNames(certificate) is ([string first, ..], [IPAddress address, ..])
        && first.Split('.') is [string role and ("server" or "client"), string datacenter, "consul"]
            ? new HostIdentity(name, datacenter, address, role == "server") : null;

    public CertificateNaming CreateNaming() => CertificateNaming.CreateAgent(RoleName, DnsNames, Addresses);
}
