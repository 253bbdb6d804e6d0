using System.Net;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Cli;
using Consul.Fast.Daemon.Cli.Credentials;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Pki.Agents;

namespace Consul.Fast.Daemon.Tests.Pki;

/// <summary>A cluster's CA directory in a temporary folder.</summary>
internal sealed class TestClusterCa : IDisposable
{
    public static readonly HostIdentity Server = new("s1", "dc1", IPAddress.Parse("10.0.0.1"), IsServer: true);
    public static readonly HostIdentity Client = new("c1", "dc1", IPAddress.Parse("10.0.0.9"), IsServer: false);

    public TestClusterCa()
    {
        var files = new NewFiles();
        Ca.AddAdminFiles(files, Admin, days: 365);
        foreach (HostIdentity host in (HostIdentity[])[Server, Client]) Ca.AddHostFiles(files, GetPath(host, ""), host, days: 365);
        files.Write();
    }

    public ClusterCa Ca { get; } = ClusterCa.Create(days: 1);

    public string Root { get; } = Directory.CreateTempSubdirectory("consul-fast-ca-").FullName;

    public string Admin => Path.Combine(Root, "admin");

    public string GetPath(HostIdentity host, string file) => Path.Combine(Root, "hosts", host.Name, file);

    public X509Certificate2[] ReadChain(HostIdentity host) => CertificateChains.Parse(File.ReadAllText(GetPath(host, "tls/agent.pem")), "");

    public void ReplaceFiles(HostIdentity host) =>
        CredentialFile.ReplaceAll(Ca.CreateHostFiles(GetPath(host, ""), host, host.CreateNaming(), days: 365));

    public void Rotate()
    {
        Ca.StartRotation(Admin, days: 1);
        Ca.FinishRotation(Admin);
    }

    public AgentConfig CreateConfig(HostIdentity host) => new()
    {
        Node = new NodeConfig { Name = host.Name, DataDir = GetPath(host, "data") },
        Server = new ServerConfig { Enabled = host.IsServer },
        Tls = new TlsConfig
        {
            CaFile = GetPath(host, ClusterCa.HostCaFile),
            CertFile = GetPath(host, ClusterCa.HostCertificateFile),
            KeyFile = GetPath(host, ClusterCa.HostKeyFile),
        },
        AutoRenew = new AutoRenewConfig(host.IsServer ? GetPath(host, "tls/issuer.pem") : "", TimeSpan.FromDays(90)),
    };

    public void Dispose()
    {
        Ca.Dispose();
        Directory.Delete(Root, recursive: true);
    }
}
