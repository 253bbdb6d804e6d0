using System.Text.Json;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Cache.Views;
using Consul.Fast.Daemon.Datacenters;
using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Records;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/health/</c>.</summary>
/// <param name="services">The RPC services that read health.</param>
/// <param name="cache">Serves reads that allow cached results.</param>
/// <param name="views">Materialized views of the requested services; null if every request goes to the servers.</param>
/// <param name="memory">Limits the memory used by cached responses.</param>
internal sealed partial class HealthEndpoint(RpcServices services, AgentCache cache, ServiceViews? views, ResponseCacheBudget memory)
{
    /// <summary>Unlike other discovery reads, a failed read of a service's instances has no query metadata.</summary>
    private static readonly ReadStyle s_instances =
        ReadStyle.Discovery with { Headers = MetaHeaders.OnSuccess | MetaHeaders.Consistency, AcceptsPeer = true };

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<CheckServiceNode>> s_writeInstances =
        JsonLists.Writer<CheckServiceNode>(RecordJson.Write);

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<CheckServiceNode>> s_writePassing =
        JsonLists.Writer<CheckServiceNode>(static (writer, instance) =>
        {
            if (IsPassing(instance)) RecordJson.Write(writer, instance);
        });

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<HealthCheck>> s_writeChecks =
        JsonLists.Writer<HealthCheck>(RecordJson.Write);

    private readonly JsonListCache<CheckServiceNode> _all = new(memory, s_writeInstances, RowIdentity.Comparer.Equals);
    private readonly JsonListCache<CheckServiceNode> _passing = new(memory, s_writePassing, RowIdentity.Comparer.Equals);
    private readonly JsonListCache<HealthCheck> _inState = new(memory, s_writeChecks, ReferenceEquals);

    public JsonListCache<HealthCheck> CheckLists => _inState;

    public void Map(RouteTable routes)
    {
        routes.Read(
            "/v1/health/node/", services.Fetch(HealthMethods.NodeChecks), ReadStyle.Discovery,
            traits: new() { Argument = PathArgument.Node },
            parse: DiscoveryParameters.ParseNode,
            render: static (response, _, checks) => response.JsonListAsync(checks, s_writeChecks));
        routes.Read(
            "/v1/health/checks/", services.Fetch(HealthMethods.ServiceChecks), ReadStyle.Discovery,
            traits: new() { Argument = PathArgument.Service },
            parse: static (exchange, request) =>
            {
                request.ServiceName = exchange.Argument;
                return exchange.RequireArgument(DiscoveryParameters.MissingService) && DiscoveryParameters.ParseNear(exchange, request);
            },
            render: static (response, _, checks) => response.JsonListAsync(checks, s_writeChecks));
        routes.Read(
            "/v1/health/state/", services.Fetch(HealthMethods.ChecksInState), ReadStyle.Discovery,
            traits: new() { Argument = PathArgument.Public },
            parse: DiscoveryParameters.ParseState,
            render: (response, request, checks) =>
            {
                cache.Wakeups.Note(request, response.Meta);
                return _inState.SendAsync(response, ListCacheKeys.UnlessNarrowed(request, request.State), checks);
            });

        var read = ReadRoute.Create(
            cache.Fetch(CacheTypes.HealthServices), s_instances, parse: DiscoveryParameters.ParseInstances, render: RenderReplyAsync);
        routes.Add(
            "/v1/health/service/", "GET", exchange => InstancesAsync(exchange, new ServiceSpecificRequest()),
            new() { Argument = PathArgument.Service });
        routes.Add(
            "/v1/health/connect/", "GET", exchange => InstancesAsync(exchange, new ServiceSpecificRequest { Connect = true }),
            new() { Argument = PathArgument.Service });
        routes.Add(
            "/v1/health/ingress/", "GET",
            exchange => exchange.RejectsPartitionOrPeer() ? default : InstancesAsync(exchange, new() { Ingress = true }),
            new() { Argument = PathArgument.Service });

        ValueTask InstancesAsync(HttpExchange exchange, ServiceSpecificRequest request)
        {
            if (!read.TryParse(exchange, request)) return default;
            return IsViewed(request) ? ServeFromViewAsync(exchange, request, fallback: read) : read.ServeAsync(exchange, request);
        }
    }

    private ValueTask RenderReplyAsync(ReadResponse response, ServiceSpecificRequest request, IReadOnlyList<CheckServiceNode> instances) =>
        RenderInstancesAsync(
            response,
            ListCacheKeys.ForInstances(request),
            response.Translate(request.Datacenter, instances, WanAddresses.Translate, request.UseCache));

    /// <summary>Applies <c>?passing</c>. As in Consul, only a successful read reports an invalid value.</summary>
    internal ValueTask RenderInstancesAsync(ReadResponse response, string? key, IReadOnlyList<CheckServiceNode> instances) =>
        ParsePassing(response) is { } passing
            ? (passing ? _passing : _all).SendAsync(response, key, instances)
            : response.TextAsync(StatusCodes.Status400BadRequest, "Invalid value for ?passing");

    /// <summary>Returns whether <see cref="RenderInstancesAsync"/> would send an empty list.</summary>
    internal static bool RendersNone(ReadResponse response, IReadOnlyList<CheckServiceNode> instances) =>
        ParsePassing(response) is { } passing && !(passing ? instances.Any(IsPassing) : instances.Count > 0);

    /// <summary>Returns null for an invalid value. Without a value, the parameter means true.</summary>
    private static bool? ParsePassing(ReadResponse response) => response.Query.Get("passing") switch
    {
        null => false,
        "" => true,
        string text => Coercions.TryFlag(text, out bool passing, out _) ? passing : null,
    };

    internal static bool IsPassing(CheckServiceNode instance)
    {
        for (int i = 0; i < instance.Checks.Count; i++)
        {
            if (instance.Checks[i].Status != CheckStatus.Passing) return false;
        }

        return true;
    }
}
