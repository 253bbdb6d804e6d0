using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Envoy.ApiGateways;

/// <summary>An API gateway <c>gw</c> without an address, and the HTTP services <c>v1</c> and <c>v2</c>.</summary>
public abstract class ApiGatewayFixture : GatewayFixture
{
    private protected ApiGatewayFixture()
        : base(ServiceKinds.ApiGateway)
    {
        Gateway = Gateway with { Address = "" };
        Snapshot.Write(
            """{"Kind":"service-defaults","Name":"v1","Protocol":"http"}""", """{"Kind":"service-defaults","Name":"v2","Protocol":"http"}""");
    }

    internal static string GetPath(string name) => Path.Combine(AppContext.BaseDirectory, "Vectors", "api-gateway", name);

    /// <summary>Returns an <c>inline-certificate</c> entry whose common name is the entry's name.</summary>
    internal static string CreateCertificate(string name, params string[] hosts)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        foreach (string host in hosts) names.AddDnsName(host);
        if (hosts.Length > 0) request.CertificateExtensions.Add(names.Build());
        using X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
        return JsonSerializer.Serialize(
            new { Kind = "inline-certificate", Name = name, Certificate = certificate.ExportCertificatePem(), PrivateKey = key.ExportPkcs8PrivateKeyPem() });
    }

    private protected void WriteGateway(string listeners) => Snapshot.Write($$"""{"Kind":"api-gateway","Name":"gw","Listeners":[{{listeners}}]}""");

    private protected void WriteRoute(string name, string rules = """{"Services":[{"Name":"v1"}]}""", string section = "", string hosts = "") =>
        Snapshot.Write($$"""
            {"Kind":"http-route","Name":"{{name}}","Parents":[{"Name":"gw","SectionName":"{{section}}"}],"Hostnames":[{{hosts}}],"Rules":[{{rules}}]}
            """);

    private protected JsonArray VirtualHosts(string port = "80") => Decode(ResourceType.Route, port)["virtual_hosts"]!.AsArray();

    private protected JsonArray HostRoutes() => Assert.Single(VirtualHosts())!["routes"]!.AsArray();
}
