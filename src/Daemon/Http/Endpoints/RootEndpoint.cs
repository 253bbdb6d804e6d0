using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Http.Routing;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Handles the root path and every path that no other route matches.</summary>
internal static class RootEndpoint
{
    /// <param name="page">Handles non-API paths when the web UI is served at the root.</param>
    public static void Map(RouteTable routes, HttpHandler? page = null) => routes.Add(
        "/", "", page is null ? Handle : exchange => exchange.PathStartsWith("/v1/") ? Handle(exchange) : page(exchange),
        new() { TakesPathAsSent = page is not null });

    private static ValueTask Handle(HttpExchange exchange)
    {
        if (!exchange.ArgumentIsEmpty)
        {
            exchange.Text(StatusCodes.Status404NotFound, ExplainUnknownPath(exchange));
        }
        else if (exchange.Options.UiPath is { } ui)
        {
            exchange.Headers.Location = ui;
            exchange.Empty(StatusCodes.Status301MovedPermanently);
        }
        else
        {
            exchange.Text(StatusCodes.Status200OK, "Consul Agent");
        }

        return default;
    }

    private static string ExplainUnknownPath(HttpExchange exchange)
    {
        if (exchange.PathStartsWith("/v1/")) return "Invalid URL path: not a recognized HTTP API endpoint";
        UiConfig ui = exchange.Options.Ui;
        return !ui.IsServed && $"/{exchange.Argument}/".StartsWith(ui.ContentPath, StringComparison.Ordinal)
            ? "Invalid URL path: the web UI is disabled on this agent. Set ui_config.enabled = true or pass -ui, and restart the agent"
            : "Invalid URL path: if attempting to use the HTTP API, ensure the path starts with '/v1/'";
    }
}
