using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Extensions.Tests;

/// <summary>ASP.NET Core applications on a free loopback port.</summary>
internal static class WebApps
{
    public static WebApplicationBuilder CreateBuilder(LogRecorder? log = null, HttpProtocols protocols = HttpProtocols.Http1)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listener => listener.Protocols = protocols));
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

    public static int GetPort(this WebApplication app) => new Uri(app.Urls.Single()).Port;
}
