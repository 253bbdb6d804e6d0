using System.Globalization;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/operator/autopilot/</c>: autopilot configuration, server health and state.</summary>
internal sealed class OperatorAutopilotEndpoint(RpcServices services)
{
    public void Map(RouteTable routes)
    {
        routes.Add("/v1/operator/autopilot/configuration", "GET,PUT", ConfigurationAsync);
        routes.Add("/v1/operator/autopilot/health", "GET", HealthAsync);
        routes.Add("/v1/operator/autopilot/state", "GET", StateAsync);
    }

    private ValueTask ConfigurationAsync(HttpExchange exchange) =>
        HttpMethods.IsPut(exchange.Method) ? SetAsync(exchange) : GetAsync(exchange);

    private async ValueTask GetAsync(HttpExchange exchange)
    {
        var request = new DcSpecificRequest();
        if (!exchange.TryParseQueryOptions(request)) return;
        RpcResult<AutopilotConfiguration> result = await services.CallAsync(OperatorMethods.AutopilotGetConfiguration, request);
        if (result.Error is { } error) exchange.Error(error);
        else exchange.Json(result.Value, RecordJson.Write);
    }

    private async ValueTask SetAsync(HttpExchange exchange)
    {
        if (KnownParameters.RejectsOtherCase(exchange, "cas")) return;
        var read = new DcSpecificRequest { Datacenter = exchange.Datacenter(), Token = exchange.Token() };
        RpcResult<AutopilotConfiguration> current = await services.CallAsync(OperatorMethods.AutopilotGetConfiguration, read);
        AutopilotConfiguration basis = current.Error is null ? current.Value : new();
        if (!AutopilotInput.TryRead(await exchange.ReadBodyAsync(), basis, out AutopilotConfiguration configuration, out string problem))
        {
            exchange.BadRequest("Error parsing autopilot config: " + problem);
            return;
        }

        bool cas = exchange.Query.Has("cas");
        if (cas && !TryReadIndex(exchange, ref configuration)) return;
        // Write permission includes read permission, so after a denial the write fails too, and names the permission to grant.
        if (current.Error is { } unread && !RpcErrors.IsPermissionDenied(unread) && !OperatorMethods.IsAutopilotUnset(unread))
        {
            exchange.Error(unread);
            return;
        }

        var request = new AutopilotRequest
        {
            Datacenter = exchange.Datacenter(),
            Configuration = configuration,
            Cas = cas,
            Token = exchange.Token(),
        };
        RpcResult<bool> result = await services.CallAsync(OperatorMethods.AutopilotSetConfiguration, request);
        if (result.Error is { } error) exchange.Error(error);
        else exchange.JsonBool(!cas || result.Value);
    }

    private static bool TryReadIndex(HttpExchange exchange, ref AutopilotConfiguration configuration)
    {
        string text = exchange.Query.Get("cas") ?? "";
        if (ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ulong index))
        {
            configuration = configuration with { ModifyIndex = index };
            return true;
        }

        bool isNumber = text.Length > 0 && !text.AsSpan().ContainsAnyExceptInRange('0', '9');
        string reason = isNumber ? "value out of range" : "invalid syntax";
        exchange.BadRequest($"Error parsing cas value: strconv.ParseUint: parsing {GoText.Quote(text)}: {reason}");
        return false;
    }

    private async ValueTask HealthAsync(HttpExchange exchange)
    {
        var request = new DcSpecificRequest();
        if (!exchange.TryParseQueryOptions(request)) return;
        RpcResult<AutopilotHealth> result = await services.CallAsync(OperatorMethods.ServerHealth, request);
        if (result.Error is { } error)
        {
            exchange.Error(error);
            return;
        }

        int status = result.Value.Healthy ? StatusCodes.Status200OK : StatusCodes.Status429TooManyRequests;
        exchange.Json(status, result.Value, AutopilotJson.Write);
    }

    private async ValueTask StateAsync(HttpExchange exchange)
    {
        var request = new DcSpecificRequest();
        if (!exchange.TryParseQueryOptions(request)) return;
        RpcResult<AutopilotReport> result = await services.CallAsync(OperatorMethods.AutopilotState, request);
        if (result.Error is { } error) exchange.Error(error);
        else exchange.Json(result.Value, AutopilotJson.Write);
    }
}
