using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests.Envoy;

/// <summary>An API gateway <c>edge</c> with every kind of listener, certificate, match and filter.</summary>
internal static class ApiGatewayScenario
{
    private static readonly string[] s_entries =
    [
        """{"Kind": "service-defaults", "Name": "v1", "Protocol": "http"}""",
        """{"Kind": "service-defaults", "Name": "v2", "Protocol": "http"}""",
        """{"Kind": "file-system-certificate", "Name": "files", "Certificate": "/c.pem", "PrivateKey": "/k.pem"}""",
        """
        {"Kind": "api-gateway", "Name": "edge", "Listeners": [{"Name": "plain", "Port": 9080, "Protocol": "http", "Hostname": "*.example.com"},
          {"Name": "tls", "Port": 9443, "Protocol": "http",
           "TLS": {"MinVersion": "TLSv1_3", "Certificates": [{"Name": "inline"}, {"Kind": "file-system-certificate", "Name": "files"}]}},
          {"Name": "raw", "Port": 9432, "Protocol": "tcp",
           "TLS": {"CipherSuites": ["TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"], "Certificates": [{"Name": "inline"}]}}]}
        """,
        """{"Kind": "tcp-route", "Name": "db", "Parents": [{"Name": "edge"}], "Services": [{"Name": "db"}]}""",
        """
        {"Kind": "http-route", "Name": "web", "Parents": [{"Name": "edge"}], "Rules": [{"Matches": [{"Path": {"Match": "exact", "Value": "/none"}}]},
          {"Matches": [{"Method": "GET", "Path": {"Match": "regex", "Value": "/[0-9]+"}, "Headers": [{"Match": "exact", "Name": "a"}],
                        "Query": [{"Match": "present", "Name": "b"}]}, {}],
           "Filters": {"URLRewrite": {"Path": "/new"}, "Headers": [{"Add": {"c": "1"}, "Set": {"d": "2"}, "Remove": ["e"]}],
                       "RetryFilter": {"RetryOnStatusCodes": [503]}, "TimeoutFilter": {"RequestTimeout": "2s", "IdleTimeout": "3s"}},
           "Services": [{"Name": "v1", "Weight": 2}, {"Name": "v2", "Weight": 1, "ResponseFilters": {"Headers": [{"Set": {"f": "3"}}]}}]}]}
        """,
    ];

    public static async Task WriteAsync(Api api)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest("CN=a.example.com", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
        string inline = JsonSerializer.Serialize(
            new { Kind = "inline-certificate", Name = "inline", Certificate = certificate.ExportCertificatePem(), PrivateKey = key.ExportPkcs8PrivateKeyPem() });
        foreach (string entry in s_entries.Append(inline)) await MeshScenario.WriteEntryAsync(api, entry);
        (await api.Put("/v1/agent/service/register", """{"Kind": "api-gateway", "Name": "edge"}""")).Expect(200);
    }
}
