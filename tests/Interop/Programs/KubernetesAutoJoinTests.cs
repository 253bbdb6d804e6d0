using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Tests.AutoJoin;
using Consul.Fast.Net.Tests.Tls;

namespace Consul.Fast.Interop.Tests.Programs;

/// <summary>Runs cloud auto-join against a real Kubernetes API server. There is no kubelet, so the test sets the pods' status.</summary>
[Trait("Suite", "Release")]
public sealed class KubernetesAutoJoinTests : IDisposable
{
    private const string Api = "https://127.0.0.1:6443";
    private const string Pods = "/api/v1/namespaces/default/pods";
    private const string Entry = "provider=k8s label_selector=\"app=consul,component in (server)\"";

    private readonly TestCa _ca = new();
    private readonly AutoJoinLab _lab;

    public KubernetesAutoJoinTests()
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.Add(_ca.Certificate);
        _lab = new AutoJoinLab(Api, new SslClientAuthenticationOptions { CertificateChainPolicy = policy });
    }

    private CloudFixture Fixture => _lab.Fixture;

    public void Dispose()
    {
        _lab.Dispose();
        _ca.Dispose();
    }

    [PeerFact(PeerProgram.KubeApiServer)]
    public async Task Pods_are_discovered_and_agents_join()
    {
        await StartApiServerAsync();
        await CreatePodAsync("ready", "server", "127.0.0.10", "True");
        await CreatePodAsync("unready", "server", "127.0.0.11", "False");
        await CreatePodAsync("other", "client", "127.0.0.12", "True");

        Fixture.WriteFile("serviceaccount/ca.crt", _ca.Pem);
        Fixture.WriteFile("serviceaccount/token", "pod-token");
        Assert.EndsWith("HTTP 403 Forbidden", await Fixture.FailAsync(Entry), StringComparison.Ordinal);
        await GrantAsync();
        await _lab.WaitAsync(CanListAsync, "the permission");
        Assert.Equal(["127.0.0.10:9301"], await Fixture.DiscoverAsync(Entry));
        Assert.Equal(["127.0.0.12:9301"], await Fixture.DiscoverAsync("provider=k8s field_selector=\"metadata.name=other\""));

        string entry = $"{Entry} kubeconfig={WriteKubeconfig()}";
        _lab.StartAgent("server", "127.0.0.10", "-server", "-bootstrap", "-serf-lan-port=9301");
        _lab.StartAgent("client", "127.0.0.20", $"-retry-join={entry}");
        _lab.StartAgent("remote", "127.0.0.30", "-server", "-bootstrap", "-datacenter=dc2", "-retry-join-wan=exec=echo 127.0.0.10");
        await _lab.WaitForMembersAsync("127.0.0.10", "", "client server");
        await _lab.WaitForMembersAsync("127.0.0.10", "wan=1", "remote.dc2 server.dc1");

        async Task<bool> CanListAsync() =>
            (await _lab.SendAsync(HttpMethod.Get, Pods, "application/json", "", ("Authorization", "Bearer pod-token"))).Length > 0;
    }

    private async Task StartApiServerAsync()
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        using X509Certificate2 certificate = _ca.Issue("kubernetes", [], more: [names.Build()]);
        using ECDsa key = certificate.GetECDsaPrivateKey()!;
        string keyFile = Fixture.WriteFile("api-key.pem", key.ExportECPrivateKeyPem());
        await _lab.StartNetworkAsync();
        _lab.StartProgram(PeerProgram.Etcd, "--listen-client-urls=http://127.0.0.1:2379", "--advertise-client-urls=http://127.0.0.1:2379");
        _lab.StartProgram(
            PeerProgram.KubeApiServer, "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none", "--disable-admission-plugins=ServiceAccount", "--authorization-mode=RBAC",
            "--service-cluster-ip-range=10.0.0.0/24", "--service-account-issuer=test", $"--service-account-key-file={keyFile}",
            $"--service-account-signing-key-file={keyFile}", $"--tls-private-key-file={keyFile}",
            $"--tls-cert-file={Fixture.WriteFile("api.pem", certificate.ExportCertificatePem())}",
            $"--client-ca-file={Fixture.WriteFile("ca.pem", _ca.Pem)}",
            $"--token-auth-file={Fixture.WriteFile("tokens.csv", "admin-token,admin,1,system:masters\npod-token,pod,2\n")}");
        await _lab.WaitAsync(async () => (await SendAsync(HttpMethod.Get, "/api/v1/namespaces/default", "")).Length > 0, "the API server");
    }

    private async Task CreatePodAsync(string name, string component, string address, string ready)
    {
        await SendAsync(HttpMethod.Post, Pods, $$"""
            {"metadata":{"name":"{{name}}","labels":{"app":"consul","component":"{{component}}"},
                         "annotations":{"consul.hashicorp.com/auto-join-port":"serf"} },
             "spec":{"containers":[{"name":"consul","image":"consul","ports":[{"name":"serf","containerPort":9301}]}]} }
            """);
        await SendAsync(HttpMethod.Patch, $"{Pods}/{name}/status", $$"""
            {"status":{"phase":"Running","podIP":"{{address}}","conditions":[{"type":"Ready","status":"{{ready}}"}]} }
            """);
    }

    /// <summary>Grants only the documented permission, to the token's user and the client certificate's user.</summary>
    private async Task GrantAsync()
    {
        const string Rbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/default";
        await SendAsync(HttpMethod.Post, $"{Rbac}/roles", """
            {"metadata":{"name":"join"},"rules":[{"apiGroups":[""],"resources":["pods"],"verbs":["list"]}]}
            """);
        await SendAsync(HttpMethod.Post, $"{Rbac}/rolebindings", """
            {"metadata":{"name":"join"},"roleRef":{"kind":"Role","name":"join"},
             "subjects":[{"kind":"User","name":"pod"},{"kind":"User","name":"client"}]}
            """);
    }

    private string WriteKubeconfig()
    {
        using X509Certificate2 client = _ca.Client();
        using ECDsa key = client.GetECDsaPrivateKey()!;
        Fixture.WriteFile("client.pem", client.ExportCertificatePem());
        Fixture.WriteFile("client-key.pem", key.ExportECPrivateKeyPem());
        return Fixture.WriteFile("kubeconfig", $"""
            apiVersion: v1
            clusters:
            - cluster:
                certificate-authority: ca.pem
                server: {Api}
              name: test
            contexts:
            - context:
                cluster: test
                user: client
              name: test
            current-context: test
            kind: Config
            users:
            - name: client
              user:
                client-certificate: client.pem
                client-key: client-key.pem
            """);
    }

    private Task<string> SendAsync(HttpMethod method, string path, string body) => _lab.SendAsync(
        method, path, method == HttpMethod.Patch ? "application/merge-patch+json" : "application/json", body,
        ("Authorization", "Bearer admin-token"));
}
