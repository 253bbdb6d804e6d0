using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Tests.Envoy.ApiGateways;

public sealed class ApiGatewayTlsTests : ApiGatewayFixture
{
    private const string Plain = "http:0.0.0.0:80";
    private const string Secure = "http:0.0.0.0:443";
    private const string Site = """ "Certificates":[{"Name":"site"}] """;
    private const string Files = """{"Kind":"file-system-certificate","Name":"files"}""";

    public ApiGatewayTlsTests()
    {
        Snapshot.Write(
            CreateCertificate("site", "a.example"), """{"Kind":"file-system-certificate","Name":"files","Certificate":"/c.pem","PrivateKey":"/k.pem"}""");
        WriteRoute("r");
    }

    [Fact]
    public void Versions_and_ciphers_are_enforced()
    {
        WriteListeners(Site + ""","MinVersion":"TLSv1_1","MaxVersion":"TLSv1_2","CipherSuites":["TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"]""");
        AssertJson(
            """{"tls_minimum_protocol_version":"TLSv1_1","tls_maximum_protocol_version":"TLSv1_2","cipher_suites":["ECDHE-ECDSA-AES128-GCM-SHA256"]}""",
            Tls(Assert.Single(FilterChains(Secure)))["tls_params"]);
    }

    [Theory]
    [InlineData(""" "Certificates":[{"Name":"site"},{"Name":"gone"}] """, "certificate \"gone\" not found")]
    [InlineData(""" "Certificates":[{"Name":"broken"}] """, "certificate \"broken\" is invalid: PrivateKey is not in PEM format")]
    [InlineData(""" "Certificates":[{"Name":"denied"}] """, "certificate \"denied\" not found")]
    [InlineData(""" "Certificates":[{"Kind":"file-system-certificate","Name":"blank"}] """, "must both be paths")]
    [InlineData(""" "MinVersion":"TLSv1_3" """, "TLS.MinVersion TLSv1_3 needs a certificate")]
    [InlineData(Site + ""","CipherSuites":["TLS_UNKNOWN"]""", "none of the cipher suites TLS_UNKNOWN")]
    public void Listener_whose_TLS_cannot_be_enforced_is_the_only_one_to_close(string tls, string warning)
    {
        Snapshot.Write("""{"Kind":"file-system-certificate","Name":"blank"}""");
        Snapshot.Set(new ConfigEntriesQuery("inline-certificate", "broken"), [new InlineCertificateConfigEntry { Name = "broken", PrivateKey = "k" }]);
        Snapshot.Reject(new ConfigEntriesQuery("inline-certificate", "denied"));
        WriteListeners(tls);
        Assert.Equal([Plain], Names(ResourceType.Listener));
        AssertWarning(warning);
    }

    [Fact]
    public void Loading_certificate_is_awaited()
    {
        WriteListeners(Site);
        Snapshot.Set(new ConfigEntriesQuery("inline-certificate", "site"), null);
        Assert.Null(Generate());
    }

    [Theory]
    [InlineData("")]
    [InlineData(Site + ""","MinVersion":"TLSv1_3" """)]
    public void Port_whose_listeners_disagree_about_TLS_is_closed(string other)
    {
        WriteGateway($$"""{"Name":"a","Port":443,"Protocol":"http","TLS":{ {{Site}} } },{"Name":"b","Port":443,"Protocol":"http","TLS":{ {{other}} } }""");
        Assert.Empty(Names(ResourceType.Listener));
        AssertWarning("listener b has the same port");
    }

    [Fact]
    public void Files_are_loaded_by_SDS()
    {
        WriteListeners($""" "Certificates":[{Files}] """);
        JsonNode tls = Tls(Assert.Single(FilterChains(Secure)));
        AssertJson(
            """[{"name":"files","sds_config":{"ads":{},"initial_fetch_timeout":"0s","resource_api_version":"V3"}}]""", tls["tls_certificate_sds_secret_configs"]);
        AssertJson(
            """{"name":"files","tls_certificate":{"certificate_chain":{"filename":"/c.pem"},"private_key":{"filename":"/k.pem"}}}""",
            ProtoDecoder.Decode(ResourceType.Secret.Message, Assert.Single(Generate()!.Secrets.Items).Encoded));
    }

    [Fact]
    public void Each_name_selects_its_first_certificate_and_files_serve_the_other_names()
    {
        Snapshot.Write(CreateCertificate("Next one", "A.example", "*.b.example"), CreateCertificate("a.example"));
        WriteListeners($$""" "Certificates":[{"Name":"site"},{{Files}},{"Name":"Next one"},{"Name":"a.example"},{"Name":"site"}] """);
        JsonArray chains = FilterChains(Secure);
        Assert.Equal(
            ["a.example,site", "*.b.example", ""],
            chains.Select(static chain => string.Join(',', chain!["filter_chain_match"]?["server_names"]!.AsArray() ?? [])));
        Assert.Equal("files", (string?)Tls(chains[2])["tls_certificate_sds_secret_configs"]![0]!["name"]);
    }

    [Fact]
    public void Gateway_whose_name_differs_in_case_gets_no_key()
    {
        WriteListeners(Site);
        Snapshot.Write("""{"Kind":"http-route","Name":"r","Parents":[{"Name":"gw"},{"Name":"GW"}],"Rules":[{"Services":[{"Name":"v1"}]}]}""");
        Snapshot.Set(new ConfigEntriesQuery("api-gateway", "GW"), Snapshot.Get(new ConfigEntriesQuery("api-gateway", "gw")));
        Gateway = Gateway with { Service = "GW" };
        Assert.Empty(Names(ResourceType.Listener));
        Assert.DoesNotContain(Snapshot.Reads, static read => read.Read is ConfigEntriesQuery { Kind: "inline-certificate" });
    }

    private static JsonNode Tls(JsonNode? chain) => chain!["transport_socket"]!["typed_config"]!["common_tls_context"]!;

    private void WriteListeners(string tls) =>
        WriteGateway($$"""{"Name":"plain","Port":80,"Protocol":"http"},{"Name":"tls","Port":443,"Protocol":"http","TLS":{ {{tls}} } }""");
}
