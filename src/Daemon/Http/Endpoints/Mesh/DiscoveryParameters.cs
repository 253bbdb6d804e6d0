using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>The parse phases that catalog, health and UI reads share. Each returns false if an error response has been set.</summary>
internal static class DiscoveryParameters
{
    public const string MissingService = "Missing service name";
    public const string MissingGateway = "Missing gateway name";
    public const string MergeCentralConfig = "merge-central-config";

    /// <summary>Takes the node name from the path.</summary>
    public static bool ParseNode(HttpExchange exchange, NodeSpecificRequest request)
    {
        request.Node = exchange.Argument;
        return exchange.RequireArgument("Missing node name");
    }

    /// <summary>Takes the check state from the path, and parses <c>near</c>.</summary>
    public static bool ParseState(HttpExchange exchange, ChecksInStateRequest request)
    {
        request.State = exchange.Argument;
        return exchange.RequireArgument("Missing check state") && ParseNear(exchange, request);
    }

    /// <summary>Takes the gateway name from the path.</summary>
    public static bool ParseGateway(HttpExchange exchange, ServiceSpecificRequest request)
    {
        request.ServiceName = exchange.Argument;
        return exchange.RequireArgument(MissingGateway);
    }

    /// <summary>Takes the service name from the path, and parses <c>tag</c>, <c>near</c> and <c>merge-central-config</c>.</summary>
    public static bool ParseInstances(HttpExchange exchange, ServiceSpecificRequest request)
    {
        request.ServiceName = exchange.Argument;
        request.MergeCentralConfig = exchange.Query.Has(MergeCentralConfig);
        if (exchange.Query.GetAll("tag") is { Count: > 0 } tags)
        {
            // Every instance is tested for every tag, so a tag that is repeated thousands of times would be expensive.
            request.ServiceTags = tags.Count == 1 ? tags : [.. tags.Distinct(StringComparer.OrdinalIgnoreCase)];
            request.TagFilter = true;
        }

        return exchange.RequireArgument(MissingService) && ParseNear(exchange, request);
    }

    /// <summary>Parses <c>near</c>, the node by whose distance the results are sorted; <c>_agent</c> is the local node.</summary>
    public static bool ParseNear(HttpExchange exchange, QueryRequest request)
    {
        if (exchange.Query.Get("near") is not { Length: > 0 } near) return true;
        request.Source = new QuerySource(
            request.Datacenter.Length == 0 ? exchange.Options.Datacenter : request.Datacenter,
            Segment: "",
            near == "_agent" ? exchange.Options.Node.Name : near,
            Ip: "");
        return true;
    }
}
