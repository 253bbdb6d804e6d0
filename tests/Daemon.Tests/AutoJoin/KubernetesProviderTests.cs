using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.AutoJoin;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Net.Tests.Tls;

namespace Consul.Fast.Daemon.Tests.AutoJoin;

public sealed class KubernetesProviderTests : IDisposable
{
    private const string Pods = "GET /api/v1/namespaces/default/pods";
    private const string Version = "client.authentication.k8s.io/v1";
    private const string Plugin = "the kubeconfig's exec plugin";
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
    }

    [Fact]
    public async Task Service_account_replaces_a_kubeconfig_only_with_a_warning()
    {
        var log = new LogLines();
        _fixture.Logger = log;
        await _fixture.DiscoverAsync("provider=k8s");
        Assert.Empty(log.Lines);
        await _fixture.DiscoverAsync($"provider=k8s kubeconfig={_fixture.Home}/missing");
        Assert.Equal("Bearer in-cluster", Last.Headers["Authorization"]);
        Assert.Equal(["Warning: Cannot load the kubeconfig, using the pod's service account: error=no such file"], log.Lines);
    }

    [Theory]
    [InlineData("{server: 'URL', insecure-skip-tls-verify: True}", "{token: t}")]
    [InlineData("{server: 'HOST', insecure-skip-tls-verify: yes}", "{token: !!str t}")]
    [InlineData("\n    server: URL\n    certificate-authority-data: \"ESCAPED\"", "*user")]
    [InlineData("\n    server: URL\n    certificate-authority-data: |\n      WRAPPED", "{token: first, token: t}")]
    [InlineData("{<<: *cluster}", "{<<: [*user, {token: second}]}")]
    [InlineData("{insecure-skip-tls-verify: ON, <<: *cluster}", "{<<: {token: merged}, token: t, exec: {command: unused}}")]
    public async Task Kubeconfig_can_use_flow_style_anchors_and_tags(string cluster, string user)
    {
        string[] lines = [.. Encode(_ca.Pem).Chunk(76).Select(static line => new string(line))];
        _fixture.Variables.Remove("KUBERNETES_SERVICE_HOST");
        _fixture.WriteFile(".kube/config", new StringBuilder($$"""
            shared: [&user {token: t}, &cluster {server: 'URL', insecure-skip-tls-verify: true}]
            clusters:
            - name: k
              cluster: {{cluster}}
            users: [{name: u, user: {{user}} }]
            current-context: &name c
            contexts: [{name: *name, context: {cluster: k, user: u} }]
            """).Replace("URL", _cloud.Url).Replace("HOST", new Uri(_cloud.Url).Authority)
            .Replace("WRAPPED", string.Join("\n      ", lines)).Replace("ESCAPED", string.Join("\\\n      ", lines)).ToString());
        await _fixture.DiscoverAsync("provider=k8s");
        Assert.Equal("Bearer t", Last.Headers["Authorization"]);
    }

    [Fact]
    public async Task User_can_have_a_password_and_impersonate_another_user()
    {
        _fixture.WriteFile(".kube/config", Kubeconfig("username: a, password: b, as: c, as-uid: d, as-groups: [e, f], as-user-extra: {g/h: [i]}"));
        await _fixture.DiscoverAsync("provider=k8s");
        string[] headers = ["Authorization", "Impersonate-User", "Impersonate-Uid", "Impersonate-Group", "Impersonate-Extra-g%2Fh"];
        Assert.Equal(["Basic YTpi", "c", "d", "e,f", "i"], headers.Select(name => Last.Headers[name]));
    }

    [Fact]
    public async Task Cluster_can_have_a_proxy()
    {
        using var proxy = new MockCloud();
        _fixture.WriteFile(".kube/config", Kubeconfig("token: t", $", proxy-url: '{proxy.Url}'"));
        await _fixture.FailAsync("provider=k8s");
        Assert.NotEmpty(proxy.Received($"CONNECT {new Uri(_cloud.Url).Authority}"));
        Assert.Empty(_cloud.Requests);
    }

    [Fact]
    public async Task Plugin_receives_its_settings_and_its_token_is_cached_until_a_denial()
    {
        File.CreateSymbolicLink(Path.Combine(_fixture.Home, "shell"), "/bin/sh");
        string script = _fixture.WriteFile("plugin", $$"""
            printf '%s\n' "$KUBERNETES_EXEC_INFO" >>{{_fixture.Home}}/runs
            printf '{"kind":"ExecCredential","apiVersion":"{{Version}}","status":{"token":"%s","expirationTimestamp":"2999-01-01T00:00:00Z"} }' "$1,$NAME"
            """);
        _fixture.WriteFile(".kube/config", Kubeconfig(
            $"exec: {{apiVersion: {Version}, command: ../shell, args: ['{script}', a b], env: [{{name: NAME, value: c}}], provideClusterInfo: true}}",
            ", extensions: [{name: client.authentication.k8s.io/exec, extension: {a: [1, '1', No, ~, {}]}}]"));
        await _fixture.DiscoverAsync("provider=k8s");
        await _fixture.DiscoverAsync("provider=k8s");
        Assert.Equal("Bearer a b,c", Last.Headers["Authorization"]);
        Assert.Equal(
            $$"""{"apiVersion":"{{Version}}","kind":"ExecCredential","spec":{"interactive":false,"cluster":{"server":"{{_cloud.Url}}","""
                + """ "insecure-skip-tls-verify":true,"config":{"a":[1,"1",false,null,{}]}}}}""".TrimStart(),
            Assert.Single(await File.ReadAllLinesAsync($"{_fixture.Home}/runs")));

        _cloud.On(Pods, new MockResponse(401, ""));
        await _fixture.FailAsync("provider=k8s");
        await _fixture.FailAsync("provider=k8s");
        Assert.Equal(2, (await File.ReadAllLinesAsync($"{_fixture.Home}/runs")).Length);
    }

    [Fact]
    public async Task Plugin_can_return_a_client_certificate()
    {
        using X509Certificate2 client = _ca.Client();
        using ECDsa key = client.GetECDsaPrivateKey()!;
        var status = new JsonObject { ["clientCertificateData"] = client.ExportCertificatePem(), ["clientKeyData"] = key.ExportPkcs8PrivateKeyPem() };
        UsePluginOutput($$"""{"kind":"ExecCredential","apiVersion":"{{Version}}","status":{{status}} }""");
        await _fixture.DiscoverAsync("provider=k8s");
        Assert.Equal((client.Subject, null), (Last.Client, Last.Headers["Authorization"]));
    }

    [Theory]
    [InlineData("s3cr3t", "returned no JSON object")]
    [InlineData("""{"kind":"ExecCredential","apiVersion":"s3cr3t"}""", $"did not return an ExecCredential with apiVersion {Version}")]
    [InlineData($$"""{"kind":"ExecCredential","apiVersion":"{{Version}}"}""", "returned neither a token nor a client certificate")]
    [InlineData($$"""{"kind":"ExecCredential","apiVersion":"{{Version}}","status":{"clientKeyData":"s3cr3t"} }""", "returned only one of clientCertificateData and clientKeyData")]
    public async Task Unusable_plugin_output_is_not_quoted(string output, string error)
    {
        UsePluginOutput(output);
        Assert.Equal($"discover-k8s: {Plugin} {error}", await _fixture.FailAsync("provider=k8s"));
        Assert.Equal(0, _fixture.Connections);
    }

    [Fact]
    public async Task Missing_plugin_is_reported_with_its_hint()
    {
        _fixture.WriteFile(".kube/config", Kubeconfig($"exec: {{apiVersion: {Version}, command: ./missing, installHint: \"Install\\nit\"}}"));
        Assert.EndsWith("no such file or directory; Install it", await _fixture.FailAsync("provider=k8s"), StringComparison.Ordinal);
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
    [InlineData("exec: {command: s3cr3t}", $"{Plugin} must have apiVersion {Version}, v1beta1 or v1alpha1")]
    [InlineData($"exec: {{apiVersion: {Version}}}", $"{Plugin} has no command")]
    [InlineData($"exec: {{apiVersion: {Version}, command: cat, interactiveMode: Always}}", $"{Plugin} has interactiveMode Always, but the agent has no terminal")]
    [InlineData($"exec: {{apiVersion: {Version}, command: sh, args: [-c, 'echo out; echo $A >&2; exit 2'], env: [{{name: A, value: long-s3cr3t}}]}}", $"{Plugin} failed with exit code 2: hidden")]
    [InlineData("auth-provider: {name: s3cr3t}", "auth-provider in the kubeconfig is not supported; use exec, a token or a client certificate")]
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
    [InlineData("user: {token: s3cr3t]", "invalid YAML in line 1: syntax error in braces or brackets")]
    [InlineData("user: &s3cr3t [*s3cr3t]", "invalid YAML in line 1: the alias has no anchor")]
    [InlineData("{\"token\": \"s3cr3t}", "invalid YAML in line 1: unbalanced quotes")]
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

    [Fact]
    public void Yaml_nesting_and_aliases_are_bounded()
    {
        string aliases = $"[&a0 x{string.Concat(Enumerable.Range(0, 30).Select(static n => $", &a{n + 1} [*a{n}, *a{n}]"))}]";
        Assert.EndsWith("too much data", Assert.Throws<DiscoveryException>(() => YamlTree.Parse(aliases)).Message, StringComparison.Ordinal);
        string nested = string.Concat(Enumerable.Repeat("- ", 70));
        Assert.EndsWith("nested too deeply", Assert.Throws<DiscoveryException>(() => YamlTree.Parse(nested)).Message, StringComparison.Ordinal);
    }

    private void UsePluginOutput(string output) => _fixture.WriteFile(
        ".kube/config", Kubeconfig($"exec: {{apiVersion: {Version}, command: cat, args: ['{_fixture.WriteFile("output", output)}']}}"));

    private static string Encode(string pem) => Convert.ToBase64String(Encoding.ASCII.GetBytes(pem));

    /// <summary>The result is JSON if the arguments are, and otherwise flow-style YAML.</summary>
    private string Kubeconfig(string user, string cluster = "") => $$"""
        {"current-context":"c","contexts":[{"name":"c","context":{"cluster":"k","user":"u"} }],"users":[{"name":"u","user":{ {{user}} } }],
         "clusters":[{"name":"k","cluster":{"server":"{{_cloud.Url}}","insecure-skip-tls-verify":true{{cluster}} } }]}
        """;

    private static string Pod(int number, string conditions = Ready, string phase = "Running", string? port = null) => $$"""
        {"metadata":{"annotations":{ {{(port is null ? "" : $"\"consul.hashicorp.com/auto-join-port\":\"{port}\"")}} } },
         "spec":{"containers":[{},{"ports":[{"name":"http","containerPort":8500},{"name":"serf","containerPort":8301,"hostPort":18301}]}]},
         "status":{"phase":"{{phase}}","conditions":{{conditions}},"podIP":"127.0.0.{{number}}","hostIP":"127.0.1.{{number}}"} }
        """;
}
