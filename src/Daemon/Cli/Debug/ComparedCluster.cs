using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Debug;

/// <summary>Reads API responses from one of the two clusters being compared.</summary>
internal sealed class ComparedCluster(ConsulClient client)
{
    /// <summary>The endpoints that expose all client-visible state that is migrated with a cluster.</summary>
    public static readonly string[] Paths =
    [
        "/v1/kv/?recurse", "/v1/catalog/nodes", "/v1/catalog/services", "/v1/health/state/any", "/v1/session/list", "/v1/query",
        "/v1/config/proxy-defaults", "/v1/config/service-defaults", "/v1/config/service-resolver", "/v1/config/service-router",
        "/v1/config/service-splitter", "/v1/config/service-intentions", "/v1/config/ingress-gateway", "/v1/config/terminating-gateway",
        "/v1/config/mesh", "/v1/acl/policies", "/v1/acl/roles", "/v1/acl/tokens", "/v1/acl/auth-methods", "/v1/acl/binding-rules",
    ];

    /// <summary>Excludes the server nodes from the comparison. Returns an error message, or null on success.</summary>
    public async Task<string?> FindServersAsync(ComparisonRules rules)
    {
        Reply reply = await client.GetAsync("/v1/catalog/service/consul");
        bool isRead = reply.TryRead(
            static root => root.Items().Select(static item => item.Text("Node")).ToArray(), out string[]? nodes, out string error);
        if (!isRead) return error;
        rules.LeaveOut(nodes!);
        return null;
    }

    public async Task<string[]> ServicesAsync() => (await client.GetAsync("/v1/catalog/services")).TryRead(
        static root => root.Members().Select(static member => member.Name).ToArray(), out string[]? names, out _) ? names : [];

    public async Task<Response> ReadAsync(string path)
    {
        int question = path.IndexOf('?', StringComparison.Ordinal);
        var query = new QueryText().AddIf(question >= 0, "recurse");
        Reply reply = await client.GetAsync(question < 0 ? path : path[..question], query);
        // An empty KV store returns 404. Disabled features and endpoints missing from this version have nothing to compare.
        if (question >= 0 && reply.Status == 404) return new Response(Empty(), null, IsUnknown: false);
        if (reply.Status is 401 or 404 or 405 || (reply.Status == 400 && path.StartsWith("/v1/config/", StringComparison.Ordinal)))
            return new Response(Empty(), null, IsUnknown: true);
        return reply.TryRead(static root => (object)root.Clone(), out object? body, out string error)
            ? new Response((JsonElement)body, null, IsUnknown: false) : new Response(default, error, IsUnknown: false);
    }

    private static JsonElement Empty()
    {
        using JsonDocument document = JsonDocument.Parse("[]");
        return document.RootElement.Clone();
    }

    /// <param name="Error">The error message if the request failed.</param>
    /// <param name="IsUnknown">Whether the endpoint is unsupported or disabled in this cluster.</param>
    internal readonly record struct Response(JsonElement Body, string? Error, bool IsUnknown);
}
