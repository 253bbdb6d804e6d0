using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Xds.Ads;
using Consul.Fast.Daemon.Xds.Delta.Core;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Envoy.Sidecar;

/// <summary>Tests <c>envoy_dynamic_updates</c> from the generators to the responses of a stream.</summary>
public sealed partial class DynamicUpdatesTests : SidecarFixture
{
    private const string Enabled = """ "envoy_dynamic_updates":true """;

    private static readonly ResourceType Listeners = ResourceType.Listener, Filters = ResourceType.ExtensionConfig;

    private readonly List<DeltaResponse> _responses = [];
    private DeltaCore _core = new(Assert.Fail);

    public DynamicUpdatesTests()
    {
        Snapshot.Agent = Snapshot.Agent with { IntentionsAllowByDefault = false };
        Configure($$"""{ {{Enabled}} }""");
        RotateCA();
    }

    /// <summary>Replays the requests of Envoy 1.40, and expects the responses that it accepted, in their order.</summary>
    [Theory]
    [InlineData("web", "job", "http", "127.0.0.21", 21002, 8002)]
    [InlineData("db", "web", "tcp", "127.0.0.22", 21001, 8001)]
    public void Stream_equals_the_recording(string service, string source, string protocol, string address, int port, int localPort)
    {
        Proxy = Proxy with { DestinationServiceName = service, LocalServicePort = localPort };
        Configure($$"""{ {{Enabled}}, "protocol":"{{protocol}}", "bind_address":"{{address}}", "bind_port":{{port}} }""");
        if (service == "web") AddUpstream(new ProxyUpstream { DestinationName = "db", LocalBindPort = 9191 });
        Snapshot.SetInstances("db", FakeSnapshot.Instance("127.0.0.22", 21001));
        Queue<Action> events = new([() => Allow(source), () => Allow(source, "other"), RotateCA, () => _core = new(Assert.Fail), () => Allow(source)]);

        string text = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Vectors", "mesh", "xds-secrets.json"));
        Dictionary<string, string> ours = [];
        foreach (JsonNode message in JsonNode.Parse(TrustDomain().Replace(text, "td.consul"))![service]!.AsArray().OfType<JsonNode>())
        {
            if (message["note"] is not null)
            {
                // Unlike the recorded server, the agent responds to a reconnecting client with its endpoints and with empty lists.
                Assert.All(_responses, static extra => Assert.True(extra.Type == ResourceType.Endpoints || extra.Resources.Count == 0));
                ReplyToAll();
                events.Dequeue()();
                Update();
            }
            else if ((string?)message["dir"] == "client")
            {
                Receive(ToRequest(message, ours));
            }
            else
            {
                AssertRecorded(message, _responses[0], ours);
                _responses.RemoveAt(0);
            }
        }

        Assert.Equal((0, 0), (events.Count, _responses.Count));
    }

    [Theory]
    [InlineData("{}", 40, null)]
    [InlineData($$"""{ {{Enabled}} }""", 27, "needs Envoy 1.28")]
    [InlineData($$"""{ {{Enabled}}, "envoy_public_listener_json":"{\"name\":\"public\",\"filter_chains\":[{}]}" }""", 40, "cannot be combined")]
    public void Other_sidecars_keep_the_inline_forms(string config, int minor, string? warning)
    {
        Configure(config);
        Version = new EnvoyVersion(minor);
        Assert.Equal(DynamicResources.None, Generate()!.Dynamic);
        Assert.NotNull(At(Listener("public"), $"filter_chains.0.{Tls}.validation_context.trusted_ca"));
        if (warning is not null) AssertWarns(warning);
    }

    [Theory]
    [InlineData("{}", 40, true)]
    [InlineData("{}", 27, false)]
    [InlineData("""{"envoy_dynamic_updates":false}""", 40, false)]
    [InlineData("""{"envoy_public_listener_json":"{\"name\":\"public\",\"filter_chains\":[{}]}"}""", 40, false)]
    public void Default_of_the_agent_applies_silently_where_it_can(string config, int minor, bool isDynamic)
    {
        Snapshot.Agent = Snapshot.Agent with { UsesDynamicUpdates = true };
        Configure(config);
        Version = new EnvoyVersion(minor);
        Assert.Equal(isDynamic, Generate()!.Dynamic.Intentions is not null);
        Assert.Empty(Snapshot.Warnings);
    }

    [Theory]
    [InlineData("tcp", "typed_config.rules")]
    [InlineData("http", "virtual_hosts.0.typed_per_filter_config")]
    public void Empty_rules_are_encoded(string protocol, string path)
    {
        Configure($$"""{ {{Enabled}}, "protocol":"{{protocol}}" }""");
        DynamicIntentions intentions = Generate()!.Dynamic.Intentions!;
        foreach (XdsResource rules in new[] { intentions.Rules, intentions.DenyAll })
        {
            JsonNode? found = At(ProtoDecoder.Decode(intentions.Type.Message, rules.Encoded), path);
            AssertJson("{}", protocol == "tcp" ? found : At(found!["envoy.filters.http.rbac"], "rbac.rules"));
        }
    }

    [Fact]
    public void Roots_without_a_certificate_and_a_leaf_with_a_wrong_key_are_withheld()
    {
        Snapshot.Set(new RootsQuery(), new IndexedCARoots("root", "td.consul", [new CARoot { Id = "root", Active = true }]));
        Snapshot.Set(new LeafQuery("web"), CreateCertificate() with { PrivateKeyPem = CreateCertificate().PrivateKeyPem });
        Assert.True(Generate()!.Dynamic is { Roots: null, Leaf: null, Intentions: not null });
        AssertWarns("withholding the certificate of web");
    }

    [Fact]
    public void Rules_do_not_take_the_route_name_of_an_upstream()
    {
        Snapshot.Write(
            """{"Kind":"service-defaults","Name":"public_listener","Protocol":"http"}""",
            """{"Kind":"service-router","Name":"public_listener","Routes":[{"Match":{"HTTP":{"PathPrefix":"/a"}}}]}""");
        Configure($$"""{ {{Enabled}}, "protocol":"http" }""");
        AddUpstream("public_listener");
        DynamicIntentions intentions = Generate()!.Dynamic.Intentions!;
        Assert.Equal([intentions.Rules.Name], intentions.CreateListener(0).Children);
        Assert.NotEqual(Assert.Single(Names(ResourceType.Route)), intentions.Rules.Name);
    }

    [Fact]
    public void Rejected_rules_that_remove_access_are_replaced_by_rules_that_deny_all_and_then_by_no_listener()
    {
        Start();
        Allow("a", "b");
        Update();
        Reply(Take(Filters, generation: 0), "bad");
        Assert.Equal((0, 1), (_responses.Count, _core.RejectedCount));

        Allow("c");
        Update();
        Reply(Take(Filters, generation: 1), "bad");
        DeltaResponse denyAll = Take(Filters, generation: 2);
        AssertJson("{}", At(ProtoDecoder.Decode(Filters.Message, denyAll.Resources[0].Encoded), "typed_config.rules"));
        Reply(denyAll);
        Reply(Take(Listeners, generation: 2));
        Assert.Equal(1, _core.RejectedCount);

        Allow("b");
        Update();
        Reply(Take(Filters, generation: 2));
        Assert.Equal((0, 0), (_responses.Count, _core.RejectedCount));

        Allow("c");
        Update();
        Reply(Take(Filters, generation: 3), "bad");
        Reply(Take(Filters, generation: 4), "bad");
        Assert.StartsWith("public_listener", Assert.Single(Assert.Single(_responses).Removed), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Rules_that_removed_access_between_streams_drain_the_chain_once(bool reportsRulesFirst)
    {
        (XdsResource listener, XdsResource rules) = Start();
        _core = new DeltaCore(Assert.Fail);
        Allow("b");
        Update();
        string listenerVersion = Generate()!.Dynamic.Intentions!.CreateListener(7).Version;
        DeltaRequest[] reports =
        [
            new() { TypeUrl = Listeners.Url, InitialVersions = { new(listener.Name, listenerVersion) } },
            new() { TypeUrl = Filters.Url, Subscribe = { rules.Name }, InitialVersions = { new(rules.Name, $"7{rules.Version[1..]}") } },
        ];
        foreach (DeltaRequest report in reportsRulesFirst ? Enumerable.Reverse(reports) : reports) Receive(report);
        DeltaResponse update = Take(Filters, generation: 8);
        Assert.All(_responses, static response => Assert.Empty(response.Resources));
        ReplyToAll();
        Reply(update);
        Reply(Take(Listeners, generation: 8));
        Assert.Empty(_responses);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void New_allow_or_upgrade_between_streams_starts_no_generation(bool isUpgrade)
    {
        XdsResource rules = Start().Rules;
        _core = new DeltaCore(Assert.Fail);
        if (!isUpgrade) Allow("a", "b");
        Update();
        string version = isUpgrade ? rules.Version.Split('+')[0] : rules.Version;
        Receive(new() { TypeUrl = Filters.Url, Subscribe = { rules.Name }, InitialVersions = { new(rules.Name, version) } });
        Reply(Take(Filters, generation: 0));
        Assert.Empty(_responses);
    }

    private static IssuedCert CreateCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddHours(1));
        return new IssuedCert { CertPem = certificate.ExportCertificatePem(), PrivateKeyPem = key.ExportECPrivateKeyPem() };
    }

    /// <param name="ours">Maps the recorded nonces and versions to those of this stream.</param>
    private static DeltaRequest ToRequest(JsonNode message, Dictionary<string, string> ours)
    {
        var request = new DeltaRequest { TypeUrl = (string)message["type_url"]! };
        if ((string?)message["response_nonce"] is { } nonce) request.Nonce = ours[nonce];
        request.Subscribe.AddRange((message["resource_names_subscribe"]?.AsArray() ?? []).Select(static name => (string)name!));
        foreach ((string name, JsonNode? version) in message["initial_resource_versions"]?.AsObject() ?? [])
            request.InitialVersions.Add(new(name, ours[(string)version!]));
        return request;
    }

    private static void AssertRecorded(JsonNode message, DeltaResponse response, Dictionary<string, string> ours)
    {
        JsonNode[] recorded = [.. message["resources"]!.AsArray().OfType<JsonNode>()];
        Assert.Equal(((string?)message["type_url"], recorded.Length, 0), (response.Type.Url, response.Resources.Count, response.Removed.Count));
        ours[(string)message["nonce"]!] = response.Nonce;
        foreach ((JsonNode expected, XdsResource actual) in recorded.Zip(response.Resources))
        {
            string version = (string)expected["version"]!;
            ours[version] = actual.Version;
            Assert.Equal(version.Split('-')[..^1], actual.Version.Split('-')[..^1]);
            JsonObject content = expected["resource"]!.AsObject();
            content.Remove("@type");
            Assert.Equal(
                Describe(ProtoDecoder.Canonicalize(response.Type.Message, content)),
                Describe(ProtoDecoder.Decode(response.Type.Message, actual.Encoded)));
        }

        // The recording predates the removal of always_eject_one_host.
        static string Describe(JsonObject resource)
        {
            resource["outlier_detection"]?.AsObject().Remove("always_eject_one_host");
            return Pem().Replace(resource.ToString(), "\"PEM\"");
        }
    }

    [GeneratedRegex(@"[0-9a-f-]{36}\.consul")]
    private static partial Regex TrustDomain();

    [GeneratedRegex("\"(-----BEGIN |\\(EC PRIVATE KEY)[^\"]*\"")]
    private static partial Regex Pem();

    /// <summary>Connects a TCP sidecar that allows the source <c>a</c>.</summary>
    private (XdsResource Listener, XdsResource Rules) Start()
    {
        Allow("a");
        Update();
        Receive(new DeltaRequest { TypeUrl = Listeners.Url });
        DeltaResponse listener = Take(Listeners, generation: 0);
        Reply(listener);
        Receive(new DeltaRequest { TypeUrl = Filters.Url, Subscribe = { "intentions" } });
        DeltaResponse rules = Take(Filters, generation: 0);
        Reply(rules);
        return (listener.Resources[0], rules.Resources[0]);
    }

    private void RotateCA()
    {
        var root = new CARoot { Id = "root", Active = true, RootCert = CreateCertificate().CertPem };
        Snapshot.Set(new RootsQuery(), new IndexedCARoots("root", "td.consul", [root]));
        Snapshot.Set(new LeafQuery("web"), CreateCertificate());
        Snapshot.Set(new LeafQuery("db"), CreateCertificate());
    }

    private void Allow(params string[] sources) => Snapshot.Write($$"""
        {"Kind":"service-intentions","Name":"{{Proxy.DestinationServiceName}}",
         "Sources":[{{string.Join(',', sources.Select(static source => $$"""{"Name":"{{source}}","Action":"allow"}"""))}}]}
        """);

    private DeltaResponse Take(ResourceType type, ulong generation)
    {
        DeltaResponse response = _responses.Find(static response => response.Resources.Count > 0)!;
        _responses.Remove(response);
        Assert.Equal((type, generation), (response.Type, XdsResource.SplitVersion(Assert.Single(response.Resources).Version).Generation));
        return response;
    }

    private void Reply(DeltaResponse response, string? error = null) =>
        Receive(new DeltaRequest { TypeUrl = response.Type.Url, Nonce = response.Nonce, Error = error });

    private void ReplyToAll()
    {
        while (_responses is [var response, ..])
        {
            _responses.RemoveAt(0);
            Reply(response);
        }
    }

    private void Update()
    {
        _core.Update(Generate()!);
        Drain();
    }

    private void Receive(DeltaRequest request)
    {
        Assert.True(_core.Receive(request, isEnvoy: true));
        Drain();
    }

    private void Drain()
    {
        while (_core.Next() is { } response) _responses.Add(response);
    }
}
