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
    private const string ServiceMissing = "Missing service name";
    private const string BadPassing = "Invalid value for ?passing";

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<CheckServiceNode>> s_writeInstances =
        ReadAnswers.ListWriter<CheckServiceNode>(RecordJson.Write);

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<CheckServiceNode>> s_writePassing =
        ReadAnswers.ListWriter<CheckServiceNode>(static (writer, instance) =>
        {
            if (IsPassing(instance)) RecordJson.Write(writer, instance);
        });

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<HealthCheck>> s_writeChecks =
        ReadAnswers.ListWriter<HealthCheck>(RecordJson.Write);

    private readonly JsonListCache<CheckServiceNode> _all = new(memory, s_writeInstances, ReadAnswers.SameRows);
    private readonly JsonListCache<CheckServiceNode> _passing = new(memory, s_writePassing, ReadAnswers.SameRows);
    private readonly JsonListCache<HealthCheck> _inState = new(memory, s_writeChecks, ReferenceEquals);

    public void Map(RouteTable routes)
    {
        routes.Add("/v1/health/node/", "GET", NodeAsync);
        routes.Add("/v1/health/checks/", "GET", ChecksAsync);
        routes.Add("/v1/health/state/", "GET", StateAsync);
        routes.Add("/v1/health/service/", "GET", exchange => ServiceAsync(exchange, new ServiceSpecificRequest()));
        routes.Add("/v1/health/connect/", "GET", exchange => ServiceAsync(exchange, new ServiceSpecificRequest { Connect = true }));
        routes.Add("/v1/health/ingress/", "GET", exchange => ServiceAsync(exchange, new ServiceSpecificRequest { Ingress = true }));
    }

    private async ValueTask NodeAsync(HttpExchange exchange)
    {
        var request = new NodeSpecificRequest();
        if (!ReadAnswers.TryPrepare(exchange, request, "Missing node name")) return;
        request.Node = exchange.Argument;
        RpcResult<IReadOnlyList<HealthCheck>> result = await exchange.ReadAsync(services, HealthMethods.NodeChecks, request);
        if (ReadAnswers.Succeeded(exchange, result)) await exchange.JsonListAsync(result.Value, s_writeChecks);
    }

    private async ValueTask ChecksAsync(HttpExchange exchange)
    {
        var request = new ServiceSpecificRequest();
        if (!ReadAnswers.TryPrepare(exchange, request, ServiceMissing)) return;
        request.ServiceName = exchange.Argument;
        ReadAnswers.ReadNear(exchange, request);
        RpcResult<IReadOnlyList<HealthCheck>> result = await exchange.ReadAsync(services, HealthMethods.ServiceChecks, request);
        if (ReadAnswers.Succeeded(exchange, result)) await exchange.JsonListAsync(result.Value, s_writeChecks);
    }

    private async ValueTask StateAsync(HttpExchange exchange)
    {
        var request = new ChecksInStateRequest();
        if (!ReadAnswers.TryPrepare(exchange, request, "Missing check state")) return;
        request.State = exchange.Argument;
        ReadAnswers.ReadNear(exchange, request);
        RpcResult<IReadOnlyList<HealthCheck>> result = await exchange.ReadAsync(services, HealthMethods.ChecksInState, request);
        if (!ReadAnswers.Succeeded(exchange, result)) return;
        if (ReadAnswers.IsNarrowed(request)) await exchange.JsonListAsync(result.Value, s_writeChecks);
        else await _inState.SendAsync(exchange, request, request.State, result.Value);
    }

    /// <param name="exchange">The request.</param>
    /// <param name="request">Selects the service's own instances, its Connect-capable instances, or its ingress gateways.</param>
    private ValueTask ServiceAsync(HttpExchange exchange, ServiceSpecificRequest request)
    {
        if (!ReadAnswers.TryPrepare(exchange, request, ServiceMissing)) return default;
        request.ServiceName = exchange.Argument;
        ReadAnswers.ReadTags(exchange, request);
        ReadAnswers.ReadNear(exchange, request);
        return IsViewed(request) ? ViewAsync(exchange, request) : AskAsync(exchange, request);
    }

    private async ValueTask AskAsync(HttpExchange exchange, ServiceSpecificRequest request)
    {
        RpcResult<IReadOnlyList<CheckServiceNode>> result = await exchange.ReadAsync(cache, CacheTypes.HealthServices, request);
        // Unlike other reads, this one sets no query metadata on failure.
        if (result.Error is { } error)
        {
            exchange.Error(error);
            return;
        }

        exchange.SetMeta(result.Meta, effectiveConsistency: true);
        // Parsed after the lookup, so an invalid value is reported only once the lookup has succeeded.
        if (!TryReadPassing(exchange, out bool passing))
        {
            exchange.Text(StatusCodes.Status400BadRequest, BadPassing);
            return;
        }

        IReadOnlyList<CheckServiceNode> found = ReadAnswers.Translate(
            exchange, request.Datacenter, result.Value, WanAddresses.Translate, request.UseCache);
        if (ReadAnswers.KeyOf(request) is not { } key) await exchange.JsonListAsync(found, passing ? s_writePassing : s_writeInstances);
        else await (passing ? _passing : _all).SendAsync(exchange, request, key, found);
    }

    /// <summary>Parses <c>?passing</c>. The parameter means true if it is present without a value.</summary>
    private static bool TryReadPassing(HttpExchange exchange, out bool passing)
    {
        string? text = exchange.Query.Count == 0 ? null : exchange.Query.Get("passing");
        passing = text is "";
        return string.IsNullOrEmpty(text) || Coercions.TryFlag(text, out passing, out _);
    }

    private static bool IsPassing(CheckServiceNode instance)
    {
        for (int i = 0; i < instance.Checks.Count; i++)
        {
            if (instance.Checks[i].Status != CheckStatus.Passing) return false;
        }

        return true;
    }
}
