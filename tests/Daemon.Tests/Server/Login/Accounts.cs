using System.Text.Json;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Routing;

namespace Consul.Fast.Daemon.Tests.Server.Login;

/// <summary>A mock of the Kubernetes TokenReview and ServiceAccount APIs.</summary>
internal sealed class Accounts
{
    /// <summary>The Authorization header of each request received.</summary>
    public List<string> Seen { get; } = [];

    public void Map(RouteTable routes)
    {
        routes.Add("/apis/authentication.k8s.io/v1/tokenreviews", "POST", ReviewAsync);
        routes.Add("/api/v1/namespaces/", "GET", AccountAsync);
    }

    /// <summary>Responds with the review status that the reviewed token's claims specify.</summary>
    private async ValueTask ReviewAsync(HttpExchange exchange)
    {
        Seen.Add(exchange.RequestHeaders.Authorization!);
        using JsonDocument review = JsonDocument.Parse(await exchange.ReadBodyAsync());
        string token = review.RootElement.GetProperty("spec").GetProperty("token").GetString()!;
        using JsonDocument claims = JsonDocument.Parse(System.Buffers.Text.Base64Url.DecodeFromChars(token.Split('.')[1]));
        string sub = claims.RootElement.TryGetProperty("sub", out JsonElement name) ? name.GetString()! : "system:serviceaccount:default:web";
        string status = claims.RootElement.TryGetProperty("err", out JsonElement error) ? $$"""{"error":"{{error.GetString()}}"}"""
            : claims.RootElement.TryGetProperty("ok", out _) ? """{"authenticated":false}"""
            : $$$"""{"authenticated":true,"user":{"username":"{{{sub}}}","uid":"u1"}}""";
        exchange.Text(201, $$"""{"kind":"TokenReview","status":{{status}}}""", HttpExchange.JsonContentType);
    }

    private ValueTask AccountAsync(HttpExchange exchange)
    {
        Seen.Add(exchange.RequestHeaders.Authorization!);
        string account = exchange.Argument.Split('/')[^1];
        if (account == "gone")
            exchange.Text(404, """{"kind":"Status","message":"serviceaccounts \"gone\" not found"}""", HttpExchange.JsonContentType);
        else if (account == "ann")
            exchange.Text(200, """{"metadata":{"annotations":{"consul.hashicorp.com/service-name":"renamed"}}}""", HttpExchange.JsonContentType);
        else exchange.Text(200, """{"metadata":{"name":"web"}}""", HttpExchange.JsonContentType);
        return default;
    }
}
