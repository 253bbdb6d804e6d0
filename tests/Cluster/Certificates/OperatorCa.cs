using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Cli.Credentials;
using Consul.Fast.Daemon.Pki.Agents;

namespace Consul.Fast.Cluster.Tests.Certificates;

/// <summary>The CA in the operator's directory of a cluster from <c>init</c>, whose agents use <c>auto_renew</c>.</summary>
internal sealed class OperatorCa : IDisposable
{
    private const int Days = 365;

    private readonly ClusterCa _ca = ClusterCa.Create(Days);
    private readonly string _directory;

    public OperatorCa(VirtualCluster cluster, string name)
    {
        _directory = Directory.CreateDirectory(Path.Combine(cluster.Directory, name)).FullName;
        File.WriteAllText(CaFile, CertificateChains.ToPem(_ca.Trusted));
    }

    public string CaFile => Path.Combine(_directory, ClusterCa.CaName);

    public CaHistory History => _ca.History!;

    /// <summary>Reads the certificate that an agent uses, and its intermediates, from the data directory.</summary>
    public static X509Certificate2[] ReadChain(ClusterAgent agent) => Read(agent, "agent.pem");

    public static X509Certificate2[] ReadTrustedCas(ClusterAgent agent) => Read(agent, "ca.pem");

    /// <summary>Creates an agent's files, and makes it verify all RPCs.</summary>
    public void Configure(ClusterAgent agent, string datacenter = "dc1")
    {
        var host = new HostIdentity(agent.Name, datacenter, agent.Address, agent.Flags.Contains("-server"));
        string directory = Path.Combine(_directory, agent.Name);
        Directory.CreateDirectory(Path.Combine(directory, "tls"));
        CredentialFile.ReplaceAll(_ca.CreateHostFiles(directory, host, host.CreateNaming(), Days));
        agent.Flags.Add($"-config-dir={directory}");
        agent.Flags.Add($$"""
            -hcl=ca_file           = "{{Path.Combine(directory, ClusterCa.HostCaFile)}}"
            cert_file              = "{{Path.Combine(directory, ClusterCa.HostCertificateFile)}}"
            key_file               = "{{Path.Combine(directory, ClusterCa.HostKeyFile)}}"
            verify_incoming_rpc    = true
            verify_outgoing        = true
            verify_server_hostname = true
            """);
    }

    public void StartRotation() => _ca.StartRotation(_directory, Days);

    public void FinishRotation() => _ca.FinishRotation(_directory);

    /// <summary>Returns the body of a request that gives a server the current history.</summary>
    public string CreateIssuer(ClusterAgent server) => _ca.CreateIssuer(server.Name).ToPem();

    public void Dispose() => _ca.Dispose();

    private static X509Certificate2[] Read(ClusterAgent agent, string name) =>
        CertificateChains.Parse(File.ReadAllText(Path.Combine(agent.DataDirectory, "tls", name)), name);
}
