using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Envoy.Validation;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Tests.Envoy.Features;

/// <summary>Tests the providers, their clusters and the filter. <see cref="IntentionEnforcerTests"/> tests the rules.</summary>
public sealed class JwtTests : FeatureFixture
{
    private const string Provider = $"{Manager}.http_filters.0.typed_config.providers.idp";
    private const string LocalKeys = """ "JSONWebKeySet":{"Local":{"Filename":"/keys"}} """;

    private static readonly ConfigEntriesQuery s_query = new(ConfigEntryKinds.JwtProvider, "idp");

    public JwtTests() => Configure("""{"protocol":"http"}""");

    [Fact]
    public void Every_setting_of_a_provider_reaches_Envoy()
    {
        Write("""
            "Issuer":"i","ClockSkewSeconds":7,"CacheConfig":{"Size":9},"Locations":[{"Cookie":{"Name":"c"}}],
            "Forwarding":{"HeaderName":"h","PadForwardPayloadHeader":true},
            "JSONWebKeySet":{"Remote":{"URI":"https://idp.test/k","CacheDuration":"60s","FetchAsynchronously":true,"UseSNI":true,
              "RetryPolicy":{"NumRetries":3,"RetryPolicyBackOff":{"MaxInterval":"500ms"}},
              "JWKSCluster":{"DiscoveryType":"STATIC","ConnectTimeout":"2s","TLSCertificates":{"TrustedCA":{"Filename":"/ca"}}}}}
            """);
        AssertJson(
            """
            {"issuer":"i","clock_skew_seconds":7,"jwt_cache_config":{"jwt_cache_size":9},"from_cookies":["c"],"forward_payload_header":"h",
             "pad_forward_payload_header":true,"payload_in_metadata":"jwt_payload_idp",
             "remote_jwks":{"http_uri":{"uri":"https://idp.test/k","cluster":"jwks_cluster_idp","timeout":"5s"},"cache_duration":"60s",
               "async_fetch":{"fast_listener":true},
               "retry_policy":{"num_retries":3,"retry_back_off":{"base_interval":"0.5s","max_interval":"0.5s"}}}}
            """,
            At(Listener("public"), Provider));
        JsonObject cluster = Cluster("jwks_cluster_idp");
        Assert.Equal(
            ["STRICT_DNS", "2s", "443", "idp.test", "/ca", "idp.test"],
            new[]
            {
                "type", "connect_timeout", "load_assignment.endpoints.0.lb_endpoints.0.endpoint.address.socket_address.port_value",
                "transport_socket.typed_config.sni", $"{Tls}.validation_context.trusted_ca.filename",
                $"{Tls}.validation_context.match_typed_subject_alt_names.0.matcher.exact",
            }.Select(path => $"{At(cluster, path)}"));
        Assert.Empty(Snapshot.Warnings);
    }

    [Fact]
    public void Key_server_without_a_CA_is_reported()
    {
        Write(""" "Issuer":"i","JSONWebKeySet":{"Remote":{"URI":"https://[::1]:8443/k"}} """);
        JsonObject cluster = Cluster("jwks_cluster_idp");
        AssertJson("""{"address":"::1","port_value":8443}""", At(cluster, "load_assignment.endpoints.0.lb_endpoints.0.endpoint.address.socket_address"));
        Assert.Equal("STATIC", (string?)cluster["type"]);
        AssertWarns("the key server of the JWT provider \"idp\" is not verified");
    }

    [Theory]
    [InlineData(LocalKeys, "it has no Issuer", false)]
    [InlineData(""" "Issuer":"i","JSONWebKeySet":{"Local":{"JWKS":"e30="}} """, "is not a JSON Web Key Set", true)]
    [InlineData(""" "Issuer":"i","JSONWebKeySet":{"Local":{"JWKS":"W10="}} """, "is not a JSON Web Key Set", true)]
    [InlineData(""" "Issuer":"i","JSONWebKeySet":{"Local":{"JWKS":"eyJrZXlzIjpbeyJrdHkiOiJSU0EifV19"}} """, "is not a JSON Web Key Set", true)]
    [InlineData(""" "Issuer":"i","JSONWebKeySet":{"Remote":{"URI":"file:///keys"}} """, "is not an http or https URL", true)]
    [InlineData($$""" "Issuer":"i","Forwarding":{"HeaderName":"a\nb"},{{LocalKeys}} """, "is not a header name", true)]
    [InlineData(
        """
        "Issuer":"i","JSONWebKeySet":{"Remote":{"URI":"https://idp.test",
          "JWKSCluster":{"TLSCertificates":{"CaCertificateProviderInstance":{"InstanceName":"a"}}}}}
        """,
        "set TrustedCA instead", false)]
    public void Invalid_provider_denies_only_the_sources_that_need_it(string fields, string problem, bool failsWrite)
    {
        Write(fields);
        AssertDeniesEveryToken(problem);
        Assert.Equal(failsWrite, EnvoyEntryRules.Check(Snapshot.Get(s_query)![0], stored: null) is not null);
    }

    [Fact]
    public void Sidecar_waits_for_a_provider_that_is_loading_but_not_for_one_that_is_unreadable()
    {
        Write($""" "Issuer":"i",{LocalKeys} """);
        Snapshot.Set(s_query, null);
        Assert.Null(Generate());
        Snapshot.Reject(s_query);
        AssertDeniesEveryToken("the ACL token cannot read it");
    }

    [Fact]
    public void Claim_with_an_empty_name_denies_the_source()
    {
        Write($""" "Issuer":"i",{LocalKeys} """, """{"Name":"idp","VerifyClaims":[{"Path":["a",""],"Value":"b"}]}""");
        AssertDeniesEveryToken("has an empty name in its Path");
        Assert.NotNull(EnvoyEntryRules.Check(FindEntry<IConfigEntry>(ConfigEntryKinds.ServiceIntentions, "web")!, stored: null));
    }

    [Fact]
    public void Requirement_arrives_together_with_its_filter_despite_dynamic_updates()
    {
        Configure("""{"protocol":"grpc","envoy_dynamic_updates":true}""");
        Assert.NotNull(Generate()!.Dynamic.Intentions);
        Write(""" "Issuer":"i","JSONWebKeySet":{"Remote":{"URI":"http://idp.test/k"}} """);
        Assert.Null(Generate()!.Dynamic.Intentions);
        JsonNode filters = At(Listener("public"), $"{Manager}.http_filters")!;
        Assert.Equal(
            ["grpc_stats", "grpc_http1_bridge", "jwt_authn", "rbac", "router"], Each(filters, "name").Select(static name => name.Split('.')[^1]));
        Assert.Contains("jwt_payload_idp", filters[3]!.ToJsonString());
        Assert.Contains("jwks_cluster_idp", Names(ResourceType.Cluster));
    }

    [Theory]
    [InlineData("P-256", "nistP256", false, true)]
    [InlineData("P-521", "nistP521", false, true)]
    [InlineData("P-256", "nistP256", true, false)]
    [InlineData("P-256", "nistP384", false, false)]
    [InlineData("secp256k1", "nistP256", false, false)]
    public void EC_key_must_be_a_point_on_a_supported_curve(string name, string curve, bool swapsCoordinates, bool isValid)
    {
        using var key = ECDsa.Create(ECCurve.CreateFromFriendlyName(curve));
        ECPoint point = key.ExportParameters(includePrivateParameters: false).Q;
        (byte[]? x, byte[]? y) = swapsCoordinates ? (point.Y, point.X) : (point.X, point.Y);
        byte[] keys = JsonSerializer.SerializeToUtf8Bytes(
            new { keys = new[] { new { kty = "EC", crv = name, x = Base64Url.EncodeToString(x), y = Base64Url.EncodeToString(y) } } });
        Write($$""" "Issuer":"i","JSONWebKeySet":{"Local":{"JWKS":"{{Convert.ToBase64String(keys)}}"} } """);
        Assert.Equal(isValid, EnvoyEntryRules.Check(Snapshot.Get(s_query)![0], stored: null) is null);
    }

    [Fact]
    public void Terminating_gateway_verifies_tokens()
    {
        Write(""" "Issuer":"i","JSONWebKeySet":{"Remote":{"URI":"http://idp.test/k"}} """);
        Snapshot.Write(
            """{"Kind":"service-defaults","Name":"web","Protocol":"http"}""",
            """{"Kind":"terminating-gateway","Name":"tgw","Services":[{"Name":"web"}]}""");
        Link("web");
        ProxyResources resources = Generate(Gateway);
        Assert.NotNull(At(Decode(resources, ResourceType.Listener, "default"), Provider));
        Assert.Equal("STRICT_DNS", (string?)Decode(resources, ResourceType.Cluster, "jwks_cluster_idp")["type"]);

        Snapshot.Set(s_query, null);
        Assert.Empty(Generate(Gateway).Clusters.Items);
    }

    /// <summary>Stores the provider, and an intention that allows the source <c>app</c> with its tokens. The default action is allow.</summary>
    private void Write(string fields, string requirement = """{"Name":"idp"}""") => Snapshot.Write(
        $$"""{"Kind":"jwt-provider","Name":"idp",{{fields}} }""",
        $$"""{"Kind":"service-intentions","Name":"web","JWT":{"Providers":[{{requirement}}]},"Sources":[{"Name":"app","Action":"allow"}]}""");

    private void AssertDeniesEveryToken(string warning)
    {
        JsonNode? filters = At(Listener("public"), $"{Manager}.http_filters");
        Assert.Equal(["envoy.filters.http.rbac", "envoy.filters.http.router"], Each(filters, "name"));
        Assert.Equal((false, true), (IsAllowed("app"), IsAllowed("other")));
        AssertWarns(warning);

        bool IsAllowed(string source) =>
            new RbacModel($"spiffe://td.consul/ns/default/dc/dc1/svc/{source}", "/", new Dictionary<string, string>())
            {
                Tokens = new Dictionary<string, JsonObject> { ["idp"] = new() { ["iss"] = "i" } },
            }.IsAllowedBy(At(filters, "0.typed_config.rules")!);
    }
}
