using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.ServiceDiscovery;
using Yarp.ReverseProxy.Configuration;
using static Consul.Fast.Extensions.Tests.Resolution;

namespace Consul.Fast.Extensions.Tests;

/// <summary>The address forms of service discovery, against instances that register themselves.</summary>
public sealed class AddressTests
{
    /// <param name="certificateName">The SDK's development certificate is for localhost.</param>
    [Theory]
    [InlineData("localhost")]
    [InlineData("web")]
    public async Task Application_that_redirects_to_HTTPS_is_reachable(string certificateName)
    {
        await using TestAgent agent = await TestAgents.StartAsync();
        using X509Certificate2 certificate = CreateCertificate(certificateName);
        WebApplicationBuilder builder = CreateBuilder(agent, "web");
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listener => listener.UseHttps(certificate)));
        await using WebApplication web = await StartAsync(agent, "web", builder, static app => app.UseHttpsRedirection());
        await using ServiceProvider services = CreateServices(agent)
            .ConfigureHttpClientDefaults(http => http.UseSocketsHttpHandler((handler, _) =>
            {
                handler.UseProxy = false;
                handler.SslOptions.CertificateChainPolicy =
                    new() { TrustMode = X509ChainTrustMode.CustomRootTrust, CustomTrustStore = { certificate } };
            }))
            .BuildServiceProvider();
        using HttpClient http = services.GetRequiredService<IHttpClientFactory>().CreateClient();

        foreach (string address in new[] { "https://web", "https+http://web", "https://_https.web" })
            Assert.Equal("https", await http.GetStringAsync(address));

        WebApplicationBuilder gateway = WebApps.CreateBuilder();
        gateway.Services.AddConsulAgent(agent.Connect);
        await using WebApplication proxy =
            await gateway.StartGatewayAsync("https+http://web", new HttpClientConfig { DangerousAcceptAnyServerCertificate = true });
        Assert.Equal("https", await http.GetStringAsync(proxy.Urls.Single()));
    }

    [Theory]
    [InlineData("web", "https+http://web")]
    [InlineData("Catalog.API", "http://Catalog.API")]
    [InlineData("Catalog.API", "https+http://catalog.api")]
    public async Task Application_without_HTTPS_is_called_over_HTTP(string name, string address)
    {
        await using TestAgent agent = await TestAgents.StartAsync();
        await using WebApplication web = await StartAsync(agent, name, CreateBuilder(agent, name));
        await using ServiceProvider services = CreateServices(agent).BuildServiceProvider();
        using HttpClient http = services.GetRequiredService<IHttpClientFactory>().CreateClient();

        Assert.Equal("http", await http.GetStringAsync(address));
    }

    [Theory]
    [InlineData("api.example.test", 1)]
    [InlineData("api", 0)]
    public async Task Service_that_replaces_a_host_name_is_logged_once(string name, int warnings)
    {
        await using TestAgent agent = await TestAgents.StartAsync();
        var log = new LogRecorder();
        await using ServiceProvider services = CreateServices(agent).AddSingleton<ILoggerFactory>(log).BuildServiceProvider();
        await ResolveAsync(services, "http://other.example.test");
        for (int port = 1; port <= 2; port++)
        {
            await agent.PutAsync("catalog/register", new { Node = "other", Address = "127.0.0.2", Service = new { Service = name, Port = port } });
            await Until.True(async () => await ResolveAsync(services, $"http://{name}") == $"127.0.0.2:{port}");
        }

        Assert.Equal(warnings, log.Count("resolves to a service in the catalog instead of through DNS"));
    }

    [Fact]
    public async Task Endpoint_name_selects_a_listener_of_Kestrel()
    {
        await using TestAgent agent = await TestAgents.StartAsync();
        IPAddress address = Loopback.PrivateAddress();
        WebApplicationBuilder builder = CreateBuilder(agent, "web", new(address, 8080));
        builder.Configuration.AddInMemoryCollection([new("Kestrel:Endpoints:Admin:Url", $"http://{address}:8081")]);
        builder.WebHost.ConfigureKestrel(static (context, kestrel) => kestrel.Configure(context.Configuration.GetSection("Kestrel")));
        await using WebApplication web = await StartAsync(agent, "web", builder);
        await using ServiceProvider services = CreateServices(agent).BuildServiceProvider();

        Assert.Equal($"{address}:8080", await ResolveAsync(services, "http://web"));
        Assert.Equal($"{address}:8081", await ResolveAsync(services, "http://_admin.web"));
        Assert.Equal($"http://{address}:8081/", await ResolveAsync(services, "https+http://_admin.web"));
    }

    [Fact]
    public async Task Forbidden_scheme_is_never_used()
    {
        await using TestAgent agent = await TestAgents.StartAsync();
        await using WebApplication web = await StartAsync(agent, "web", CreateBuilder(agent, "web"));
        await using ServiceProvider services = CreateServices(agent)
            .Configure<ServiceDiscoveryOptions>(static options => (options.AllowAllSchemes, options.AllowedSchemes) = (false, ["https"]))
            .BuildServiceProvider();

        Assert.DoesNotContain("127.0.0.1", await ResolveAsync(services, "https+http://web"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("127.0.0.1", "localhost", true)]
    [InlineData("192.0.2.1", "localhost", false)]
    [InlineData("127.0.0.1", "other.test", false)]
    public void Instance_cannot_choose_the_name_in_its_certificate(string address, string name, bool usesLocalhost)
    {
        var service = new HealthService("one", address, 443, null, new() { [InstanceEndpoints.CertificateKey] = name }, null);
        Assert.Equal(usesLocalhost, InstanceEndpoints.Create(new(new("node", address), service, null))!.UsesLocalhost);
    }

    private static WebApplicationBuilder CreateBuilder(TestAgent agent, string name, IPEndPoint? endPoint = null)
    {
        WebApplicationBuilder builder = WebApps.CreateBuilder(endPoint: endPoint);
        builder.WebHost.UseKestrelHttpsConfiguration();
        builder.Services.AddConsulAgent(agent.Connect).AddConsulRegistration(name);
        return builder;
    }

    /// <summary>Starts an application that responds with the request's scheme, and waits until it is passing in the catalog.</summary>
    private static async Task<WebApplication> StartAsync(
        TestAgent agent, string name, WebApplicationBuilder builder, Action<WebApplication>? configure = null)
    {
        WebApplication web = await builder.StartAsync(app =>
        {
            configure?.Invoke(app);
            app.Run(static context => context.Response.WriteAsync(context.Request.Scheme));
        });
        await Until.True(async () => await agent.GetAsync($"health/service/{name}?passing") is JsonArray { Count: 1 });
        return web;
    }

    private static X509Certificate2 CreateCertificate(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(name);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256) { CertificateExtensions = { names.Build() } };
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddHours(1));
    }
}
