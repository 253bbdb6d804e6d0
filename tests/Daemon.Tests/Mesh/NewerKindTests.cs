using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>The config entry kinds that Consul added after 1.10.</summary>
public sealed class NewerKindTests
{
    private const string Gateway = """{"Kind":"api-gateway","Name":"a","Listeners":[{"Name":"l","Port":80,"Protocol":"http"}]}""";
    private const string Provider = """{"Kind":"jwt-provider","Name":"a","JSONWebKeySet":{"Local":{"Filename":"k"}}}""";
    private const string Files = """{"Kind":"file-system-certificate","Name":"a","Certificate":"c","PrivateKey":"k"}""";

    [Theory]
    [InlineData(
        """
        {"kind":"api-gateway","name":"a","Status":{"Conditions":[{"Type":"Accepted","LastTransitionTime":"2024-01-01T00:00:00Z"}]},
         "listeners":[{"name":"l","port":443,"protocol":"HTTP","tls":{"certificates":[{"name":"c"}],"tls_min_version":"TLSv1_2"}}]}
        """,
        """
        "Listeners":[{"Name":"l","Hostname":"","Port":443,"Protocol":"http","TLS":{"Certificates":[{"Kind":"inline-certificate",
        "Name":"c","SectionName":""}],"MinVersion":"TLSv1_2"}}],"Status":{"Conditions":null}
        """)]
    [InlineData(
        """
        {"Kind":"http-route","Name":"a","Rules":[{"Matches":[{"Method":"get"}],
         "Filters":{"Headers":null,"JWT":null,"TimeoutFilter":{"RequestTimeout":"2s"}}}]}
        """,
        """
        "TimeoutFilter":{"RequestTimeout":2000000000,"IdleTimeout":0}},"ResponseFilters":{"Headers":null},
        "Matches":[{"Headers":null,"Method":"GET","Path":{"Match":"prefix","Value":"/"},"Query":null}]
        """)]
    [InlineData("""{"Kind":"tcp-route","Name":"a","Parents":[{"Name":"g"}]}""", "\"Parents\":[{\"Kind\":\"api-gateway\",\"Name\":\"g\"")]
    [InlineData(
        """
        {"Kind":"jwt-provider","Name":"a","json_web_key_set":{"remote":{"uri":"https://idp.invalid/k",
         "jwks_cluster":{"tls_certificates":{"trusted_ca":{"inline_bytes":"AP8="}}}}}}
        """,
        """
        {"URI":"https://idp.invalid/k","JWKSCluster":{"TLSCertificates":{"TrustedCA":{"InlineBytes":"AP8="}}}}},"ClockSkewSeconds":30
        """)]
    [InlineData(Files, "\"Certificate\":\"c\",\"PrivateKey\":\"k\"")]
    [InlineData(
        """{"Kind":"exported-services","Name":"default","Services":[{"Name":"*","Namespace":"default","Consumers":[{"peer_name":"p"}]}]}""",
        "\"Services\":[{\"Name\":\"*\",\"Consumers\":[{\"Peer\":\"p\"}]}]")]
    public async Task Entry_is_normalized_and_can_be_written_back_unchanged(string body, string expected)
    {
        await using TestServer server = await TestServer.StartAsync();
        Assert.Equal("true", (await server.PutAsync("/v1/config", body)).Body.Trim());
        IConfigEntry stored = Assert.Single(server.Store.Current.ConfigEntries(ConfigEntryKinds.All, watches: null).Value);
        string path = $"/v1/config/{stored.EntryKind}/{stored.Name}";
        string read = (await server.GetAsync(path)).Body;
        Assert.Contains(expected.ReplaceLineEndings(""), read, StringComparison.Ordinal);
        Assert.Equal(200, (await server.PutAsync("/v1/config", read)).Status);
        Assert.Equal(read, (await server.GetAsync(path)).Body);
        Assert.Equal(200, (await server.DeleteAsync(path)).Status);
        Assert.Equal(404, (await server.GetAsync(path)).Status);
    }

    [Theory]
    [InlineData("api-gateway", "\"Listeners\":[]", "at least one listener")]
    [InlineData("api-gateway", """ "Listeners":[{"Name":"l-","Port":1,"Protocol":"tcp"}] """, "Listeners[0]: Name")]
    [InlineData("api-gateway", """ "Listeners":[{"Name":"l","Port":1,"Protocol":"tcp","Hostname":"h"}] """, "Hostname")]
    [InlineData("api-gateway", """ "Listeners":[{"Name":"l","Port":1,"Protocol":"tcp"},{"Name":"l","Port":2,"Protocol":"tcp"}] """, "also named")]
    [InlineData("api-gateway", """ "Listeners":[{"Default":{"JWT":{"Providers":[{"Name":"p"}]}}}] """, "Listeners[0].Default.JWT.Providers")]
    [InlineData("http-route", """ "Rules":[{"Filters":{"JWT":{"Providers":[{"Name":"p"}]}}}] """, "Rules[0].Filters.JWT.Providers")]
    [InlineData("http-route", """ "Rules":[{"Matches":[{"Path":{"Match":"exact","Value":"x"}}]}] """, "Rules[0]: Matches[0]: Path.Value")]
    [InlineData("http-route", """ "Parents":[{"Name":"g"},{"Kind":"api-gateway","Name":"g"}] """, "Parents[1]")]
    [InlineData("tcp-route", """ "Services":[{"Name":"x"},{"Name":"y"}] """, "at most one service")]
    [InlineData("jwt-provider", "\"Issuer\":\"i\"", "exactly one of Local and Remote")]
    [InlineData("jwt-provider", """ "JSONWebKeySet":{"Local":{"JWKS":"{}"}} """, "base64")]
    [InlineData("jwt-provider", """ "JSONWebKeySet":{"Local":{"Filename":"k"}},"Locations":[{}] """, "Locations[0]")]
    [InlineData("inline-certificate", "\"PrivateKey\":\"k\"", "PrivateKey is not in PEM format")]
    [InlineData("exported-services", """ "Services":[{"Name":"x"}] """, "at least one consumer")]
    [InlineData("exported-services", """ "Services":[{"Name":"x","Consumers":[{"SamenessGroup":"g"}]}] """, "sameness-groups")]
    [InlineData("exported-services", """ "Services":[{"Name":"x","Consumers":[{}]}] """, "Services[0].Consumers[0]: must define a Peer")]
    [InlineData("exported-services", """ "Services":[{"Name":"x","Consumers":[{"Peer":"*"}]}] """, "exporting to all peers (wildcard)")]
    [InlineData("exported-services", """ "Services":[{"Consumers":[{"Peer":"p"}]}] """, "Services[0]: service name cannot be empty")]
    public async Task Invalid_entry_is_rejected_with_the_name_of_its_field(string kind, string fields, string expected)
    {
        await using TestServer server = await TestServer.StartAsync();
        Reply reply = await server.PutAsync("/v1/config", $$"""{"Kind":"{{kind}}","Name":"default",{{fields}}}""");
        Assert.Equal(400, reply.Status);
        Assert.Contains(expected, reply.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Exports_restrict_no_resolver_while_peering_is_disabled()
    {
        await using TestServer server = await TestServer.StartAsync();
        await server.PutAsync("/v1/config", """{"Kind":"exported-services","Name":"default","Services":[{"Name":"db","Consumers":[{"Peer":"p"}]}]}""");
        Reply reply = await server.PutAsync("/v1/config", """{"Kind":"service-resolver","Name":"db","Redirect":{"Datacenter":"dc2"}}""");
        Assert.Equal((200, "true"), (reply.Status, reply.Body));
    }

    [Theory]
    [InlineData(2048, true, "true")]
    [InlineData(2048, false, "is not the unencrypted private key")]
    [InlineData(1024, true, "at least 2048 bits")]
    public async Task Inline_certificate_needs_its_own_strong_key(int bits, bool isOwnKey, string expected)
    {
        using RSA own = RSA.Create(bits), other = RSA.Create(bits);
        using X509Certificate2 certificate = new CertificateRequest("CN=a", own, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            .CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
        await using TestServer server = await TestServer.StartAsync();
        Reply reply = await server.PutAsync("/v1/config", JsonSerializer.Serialize(new
        {
            Kind = "inline-certificate",
            Name = "a",
            Certificate = certificate.ExportCertificatePem(),
            PrivateKey = (isOwnKey ? own : other).ExportRSAPrivateKeyPem(),
        }));
        Assert.Contains(expected, reply.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Gateway, "api-gateway", "service \"a\" { policy = \"read\" }", "operator = \"read\"")]
    [InlineData(Provider, "jwt-provider", "service \"b\" { policy = \"write\" }", "service \"a\" { policy = \"read\" }")]
    [InlineData(Files, "file-system-certificate", "operator = \"read\"", "service_prefix \"\" { policy = \"write\" }")]
    public async Task Each_kind_has_its_own_read_permission(string body, string kind, string sufficient, string insufficient)
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        string writer = await agent.SecretAsync("operator = \"write\"", static token => token);
        string reader = await agent.SecretAsync(sufficient, static token => token);
        string other = await agent.SecretAsync(insufficient, static token => token);
        Assert.Equal(403, (await agent.SendAsync("PUT", "/v1/config", body, reader)).Status);
        Assert.Equal(200, (await agent.SendAsync("PUT", "/v1/config", body, writer)).Status);
        Assert.Equal(200, (await agent.SendAsync("GET", $"/v1/config/{kind}/a", null, reader)).Status);
        Assert.Equal(403, (await agent.SendAsync("GET", $"/v1/config/{kind}/a", null, other)).Status);
        Assert.Equal("[]", (await agent.SendAsync("GET", $"/v1/config/{kind}", null, other)).Body.Trim());
    }

    [Fact]
    public async Task Callers_that_name_no_kinds_get_only_kinds_that_they_can_decode()
    {
        await using TestServer server = await TestServer.StartAsync();
        Assert.Equal(200, (await server.PutAsync("/v1/config", Gateway)).Status);
        Assert.Empty((await server.PortServices.CallAsync(ConfigEntryMethods.List, new ConfigEntryQuery())).Value.Entries);
        Assert.Empty((await server.PortServices.CallAsync(ConfigEntryMethods.ListAll, new ConfigEntryListAllRequest())).Value.Entries);
        var current = new ConfigEntryListAllRequest { Kinds = ConfigEntryKinds.Replicated };
        Assert.Single((await server.PortServices.CallAsync(ConfigEntryMethods.ListAll, current)).Value.Entries);
    }

    [Fact]
    public void Only_the_newer_kinds_need_a_state_level() => Assert.All(ConfigEntryKinds.All, static kind =>
    {
        var buffer = new LevelBuffer();
        ConfigEntryRequestCodec.Write(new MsgPackWriter(buffer), new ConfigEntryRequest { Entry = ConfigEntryRules.Create(kind, "a")! });
        Assert.Equal(kind == ConfigEntryKinds.BoundApiGateway ? 3 : ConfigEntryKinds.Newer.Contains(kind) ? 1 : 0, buffer.Required.Level);
    });
}
