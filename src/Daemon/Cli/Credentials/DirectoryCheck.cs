using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Cli.Certificates;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Cli.Init;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;

namespace Consul.Fast.Daemon.Cli.Credentials;

/// <summary>
/// Rejects a cluster directory whose CA does not match its hosts or the running servers. Methods throw <see cref="CommandException"/> for
/// a mismatch, and <see cref="CertificateException"/> if a file is unreadable.
/// </summary>
internal static class DirectoryCheck
{
    public const string UseCurrentDirectory = "Use the cluster directory with which the CA was last rotated.";

    /// <summary>Rejects a host of another cluster, or one from a later backup than <c>admin</c>.</summary>
    public static void CheckHosts(ClusterDirectory directory)
    {
        if (!File.Exists(directory.CaFile)) return;
        HashSet<string> known = GetIds(ClusterCa.ReadKnownCas(directory.Admin).Cas);
        foreach (HostDirectory host in HostDirectory.ReadAll(directory.Hosts, TextWriter.Null))
        {
            string file = Path.Combine(host.Location, ClusterCa.HostCaFile);
            if (!File.Exists(file)) continue;
            if (known.Overlaps(GetIds(CertificateChains.Parse(CertificatePair.Read(file, "CA", "-dir"), file)))) continue;
            throw new CommandException($"{file} has a CA that {directory.Admin} does not know. If that host belongs to another cluster, "
                + "move its directory away. Otherwise restore the whole cluster directory from one backup.");
        }
    }

    /// <summary>Rejects a copy from before a rotation. TLS does not: the previous CA has cross-signed the servers' CA.</summary>
    public static void CheckServers(ClusterDirectory directory, IEnumerable<ClusterMember> members)
    {
        (X509Certificate2[] cas, int version) = ClusterCa.ReadKnownCas(directory.Admin);
        HashSet<string> known = GetIds(cas);
        foreach (ClusterMember server in members.Where(static member => member is { IsAlive: true, Issuer: not null }))
        {
            if (server.Issuer?.Version > version || (server.Certificate?.CaId is { Length: > 0 } id && !known.Contains(id)))
                throw new CommandException($"{server.Name} has a later CA than {directory.Admin}. {UseCurrentDirectory}");
        }
    }

    private static HashSet<string> GetIds(IEnumerable<X509Certificate2> cas) => [.. cas.Select(CertificateChains.GetKeyId)];
}
