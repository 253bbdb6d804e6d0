using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Consul.Fast.Net.Tests.Tls;

namespace Consul.Fast.Daemon.Tests.AutoJoin;

public sealed class KubernetesProviderTests : IDisposable
{
    private const string Pods = "GET /api/v1/namespaces/default/pods";
    private const string Ready = """[{"type":"Initialized","status":"True"},{"type":"Ready","status":"True"}]""";

    private readonly TestCa _ca = new();
    private readonly MockCloud _cloud;
    private readonly CloudFixture _fixture;

    public KubernetesProviderTests()
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        _cloud = new MockCloud(_ca.Issue("api", [], more: [names.Build()]));
        _cloud.On(Pods, $$"""{"items":[{{Pod(2)}}]}""");
        _fixture = new CloudFixture(_cloud.Url);
        _fixture.WriteFile("serviceaccount/token", "in-cluster\n");
        _fixture.WriteFile("serviceaccount/ca.crt", _ca.Pem);
    }

    private MockRequest Last => _cloud.Requests.Last();

    public void Dispose()
    {
        _fixture.Dispose();
        _cloud.Dispose();
        _ca.Dispose();
    }

    [Theory]
    [InlineData("false", "127.0.0.1 127.0.0.2 127.0.0.5:8301 127.0.0.6:9000")]
    [InlineData("true", "127.0.1.1 127.0.1.2 127.0.1.5:18301 127.0.1.6:9000")]
    public async Task Running_and_ready_pods_are_found_on_all_pages(string hostNetwork, string addresses)
    {
        _cloud.On("GET /api/v1/namespaces/consul/pods", static request => request.Query["continue"] is null
            ? $$"""{"metadata":{"continue":"x"},"items":[{{Pod(1)}},{{Pod(2, "null")}},{{Pod(3, """[{"type":"Ready","status":"False"}]""")}}]}"""
            : $$"""{"items":[{{Pod(4, phase: "Pending")}},{{Pod(5, port: "serf")}},{{Pod(6, port: "9000")}},{{Pod(7, port: "unknown")}}]}""");
        Assert.Equal(addresses.Split(' '), await _fixture.DiscoverAsync(
            $"provider=k8s namespace=consul label_selector=\"app=consul,a in (b)\" field_selector=\"a=b\" host_network={hostNetwork}"));
        Assert.Equal(("app=consul,a in (b)", "a=b", "500"), (Last.Query["labelSelector"], Last.Query["fieldSelector"], Last.Query["limit"]));
    }

    [Fact]
    public async Task Service_account_token_is_read_for_each_lookup()
    {
        await _fixture.DiscoverAsync("provider=k8s");
        Assert.Equal("Bearer in-cluster", Last.Headers["Authorization"]);
        _fixture.WriteFile("serviceaccount/token", "rotated");
        await _fixture.DiscoverAsync("provider=k8s");
        Assert.Equal("Bearer rotated", Last.Headers["Authorization"]);
    }

    [Fact]
    public async Task Kubeconfig_selects_the_current_context_and_presents_a_client_certificate()
    {
        using X509Certificate2 client = _ca.Client();
        using ECDsa key = client.GetECDsaPrivateKey()!;
        _fixture.WriteFile(".kube/keys/client.pem", key.ExportPkcs8PrivateKeyPem());
        _fixture.WriteFile(".kube/config", $$"""
            ---
            apiVersion: v1 # a comment
            clusters:
            - cluster:
                server: https://127.0.0.1:1
              name: other
            - cluster:
                certificate-authority-data: {{Encode(_ca.Pem)}}
                server: "{{_cloud.Url}}"
              name: arn:aws:eks:cluster/it's
            contexts:
              - name: 'the context'
                context:
                  cluster: 'arn:aws:eks:cluster/it''s'
                  user: admin
            current-context: the context
            preferences: {}
            users:
            - name: plugin
              user:
                exec:
                  args:
                  - --region
                  - a
                  env: null
                  flags: ["a: b", c]
                  installHint: Install the plugin by following
                    https://host.test/plugin
                  note: |
                    first: line
                      - second
            -
              name: admin
              user:
                client-certificate-data: {{Encode(client.ExportCertificatePem())}}
                client-key: keys/client.pem
            """);
        Assert.Equal(["127.0.0.2"], await _fixture.DiscoverAsync("provider=k8s"));
        Assert.Equal((client.Subject, null), (Last.Client, Last.Headers["Authorization"]));
    }

    [Fact]
    public async Task Kubeconfig_sources_have_an_order()
    {
        _fixture.WriteFile("token", "from-variable\n");
        _fixture.WriteFile(".kube/config", Kubeconfig("\"token\":\"from-home\""));
        await _fixture.DiscoverAsync("provider=k8s");
        Assert.Equal("Bearer from-home", Last.Headers["Authorization"]);
        string first = _fixture.WriteFile("first", Kubeconfig("\"tokenFile\":\"token\""));
        string second = _fixture.WriteFile("second", Kubeconfig("\"token\":\"from-second\""));
        _fixture.Variables["KUBECONFIG"] = $"{_fixture.Home}/missing:{first}:{second}";
        await _fixture.DiscoverAsync("provider=k8s");
        Assert.Equal("Bearer from-variable", Last.Headers["Authorization"]);
        await _fixture.DiscoverAsync($"provider=k8s kubeconfig={second}");
        Assert.Equal("Bearer from-second", Last.Headers["Authorization"]);
        await _fixture.DiscoverAsync($"provider=k8s kubeconfig={_fixture.Home}/missing");
        Assert.Equal("Bearer in-cluster", Last.Headers["Authorization"]);
    }

    [Fact]
    public async Task Untrusted_server_receives_no_request()
    {
        using var other = new TestCa("Other CA");
        _fixture.WriteFile("serviceaccount/ca.crt", other.Pem);
        Assert.EndsWith("x509: certificate signed by unknown authority", await _fixture.FailAsync("provider=k8s"), StringComparison.Ordinal);
        Assert.Empty(_cloud.Requests);
    }

    [Theory]
    [InlineData("""  "exec":{"command":"s3cr3t"}""", "the kubeconfig's user has exec or auth-provider; use a token or a client certificate instead")]
    [InlineData("""  "auth-provider":{"name":"s3cr3t"}""", "the kubeconfig's user has exec or auth-provider; use a token or a client certificate instead")]
    [InlineData("""  "client-key-data":"s3cr3t!" """, "client-key-data is not valid base64")]
    [InlineData("""  "client-key-data":"czNjcjN0" """, "client-certificate contains no certificate")]
    public async Task Unusable_user_is_an_error(string user, string error)
    {
        _fixture.WriteFile(".kube/config", Kubeconfig(user));
        Assert.Equal($"discover-k8s: {error}", await _fixture.FailAsync("provider=k8s"));
        Assert.Equal(0, _fixture.Connections);
    }

    [Theory]
    [InlineData("a: b\ntoken: \"s3cr3t", "invalid YAML in line 2: unbalanced quotes")]
    [InlineData("a: b\n\ns3cr3t", "invalid YAML in line 3: expected \"key: value\"")]
    [InlineData("a: b\n  token: s3cr3t", "invalid YAML in line 2: unexpected indentation")]
    [InlineData("a:\n    b: c\n  token: s3cr3t", "invalid YAML in line 3: unexpected indentation")]
    [InlineData("user: {token: s3cr3t}", "invalid YAML in line 1: flow mappings, anchors and tags are not supported")]
    [InlineData("- - - - - - - - - - - - - - - - - - - - - - - - - - - - - - - - - - - - s3cr3t", "invalid YAML in line 1: nested too deeply")]
    [InlineData("{\"token\": s3cr3t}", "invalid JSON")]
    [InlineData("", "current-context is not set")]
    [InlineData("current-context: s3cr3t", "the current context is not defined")]
    public async Task Invalid_kubeconfig_is_not_quoted(string content, string error)
    {
        _fixture.Variables.Remove("KUBERNETES_SERVICE_HOST");
        _fixture.WriteFile(".kube/config", content);
        Assert.Equal(
            $"discover-k8s: cannot load the kubeconfig ({error}), and KUBERNETES_SERVICE_HOST is not set",
            await _fixture.FailAsync("provider=k8s"));
    }

    private static string Encode(string pem) => Convert.ToBase64String(Encoding.ASCII.GetBytes(pem));

    private string Kubeconfig(string user) => $$"""
        {"current-context":"c","contexts":[{"name":"c","context":{"cluster":"k","user":"u"} }],"users":[{"name":"u","user":{ {{user}} } }],
         "clusters":[{"name":"k","cluster":{"server":"{{_cloud.Url}}","insecure-skip-tls-verify":true} }]}
        """;

    private static string Pod(int number, string conditions = Ready, string phase = "Running", string? port = null) => $$"""
        {"metadata":{"annotations":{ {{(port is null ? "" : $"\"consul.hashicorp.com/auto-join-port\":\"{port}\"")}} } },
         "spec":{"containers":[{},{"ports":[{"name":"http","containerPort":8500},{"name":"serf","containerPort":8301,"hostPort":18301}]}]},
         "status":{"phase":"{{phase}}","conditions":{{conditions}},"podIP":"127.0.0.{{number}}","hostIP":"127.0.1.{{number}}"} }
        """;
}
