using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Yarp.ReverseProxy.Configuration;

namespace Consul.Fast.Extensions.Tests;

/// <summary>ASP.NET Core applications on a free loopback port.</summary>
internal static class WebApps
{
    public static WebApplicationBuilder CreateBuilder(
        LogRecorder? log = null, HttpProtocols protocols = HttpProtocols.Http1, IPEndPoint? endPoint = null)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel => kestrel.Listen(endPoint ?? new(IPAddress.Loopback, 0), listener => listener.Protocols = protocols));
        builder.Services.AddRouting();
        if (log is not null) builder.Logging.AddProvider(log);
        return builder;
    }

    public static async Task<WebApplication> StartAsync(this WebApplicationBuilder builder, Action<WebApplication>? map = null)
    {
        WebApplication app = builder.Build();
        map?.Invoke(app);
        await app.StartAsync();
        return app;
    }

    /// <summary>Starts YARP with one route to a destination that service discovery resolves.</summary>
    public static Task<WebApplication> StartGatewayAsync(this WebApplicationBuilder builder, string address, HttpClientConfig? client = null)
    {
        var destinations = new Dictionary<string, DestinationConfig> { ["web"] = new() { Address = address } };
        builder.Services.AddConsulServiceDiscovery().AddReverseProxy().AddServiceDiscoveryDestinationResolver().LoadFromMemory(
            [new RouteConfig { RouteId = "all", ClusterId = "web", Match = new RouteMatch { Path = "{**rest}" } }],
            [new ClusterConfig { ClusterId = "web", LoadBalancingPolicy = "RoundRobin", Destinations = destinations, HttpClient = client }]);
        return builder.StartAsync(static app => app.MapReverseProxy());
    }

    public static int GetPort(this WebApplication app) => new Uri(app.Urls.Single()).Port;
}
