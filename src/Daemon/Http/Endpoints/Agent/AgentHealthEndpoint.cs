using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Storage.Records;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Reports the health of the agent's local services as an HTTP status code, for load balancers.</summary>
internal sealed class AgentHealthEndpoint(LocalAgent agent, string datacenter, AgentAuthorization authorization)
{
    private const string PlainText = "text/plain";

    public void Map(RouteTable routes)
    {
        routes.Add("/v1/agent/health/service/id/", "GET", authorization.WithAuthorizer(ReadByIdAsync),
            new() { Argument = PathArgument.CatalogId });
        routes.Add("/v1/agent/health/service/name/", "GET", authorization.WithAuthorizer(ReadByNameAsync),
            new() { Argument = PathArgument.Service });
    }

    private ValueTask ReadByIdAsync(HttpExchange exchange, Authorizer caller)
    {
        if (exchange.RejectsNamespace()) return default;
        string id = exchange.Argument;
        if (id.Length == 0)
        {
            exchange.BadRequestOrLegacyError("Missing serviceID");
            return default;
        }

        if (agent.State.Service(id) is not { } service)
        {
            const int NotFound = StatusCodes.Status404NotFound;
            string reason = $"ServiceId {id} not found";
            exchange.SetHeader("X-Consul-Reason", reason);
            if (WantsText(exchange)) exchange.Json(NotFound, reason, static (writer, text) => writer.WriteStringValue(text));
            else exchange.Json(NotFound, 0, static (writer, _) => WriteUnknown(writer));
            return default;
        }

        if (!caller.MayRead(AccessResource.Service, service.Service)) return DenyAsync(exchange, service.Service);
        ServiceHealth health = GetHealth(
            service, [.. agent.State.Checks().Where(check => check.ServiceId.Length == 0 || check.ServiceId == service.Id)]);
        exchange.SetHeader("X-Consul-Reason", health.Status);
        if (WantsText(exchange)) exchange.Text(health.Code, health.Status, PlainText);
        else exchange.Json(health.Code, (health, datacenter), static (writer, value) => Write(writer, value.health, value.datacenter));
        return default;
    }

    private async ValueTask DenyAsync(HttpExchange exchange, string service) =>
        exchange.Error(await authorization.ExplainServiceDenialAsync(exchange.Token(), service));

    private async ValueTask ReadByNameAsync(HttpExchange exchange, Authorizer caller)
    {
        if (exchange.RejectsNamespace()) return;
        string name = exchange.Argument;
        if (name.Length == 0)
        {
            exchange.BadRequestOrLegacyError("Missing service Name");
            return;
        }

        if (!caller.MayRead(AccessResource.Service, name))
        {
            await DenyAsync(exchange, name);
            return;
        }

        NodeService[] services = [.. agent.State.Services().Where(service => service.Service == name)];
        if (services.Length >= ConnectionThread.LongList) await ConnectionThread.LeaveAsync();
        ServiceHealth[] all = GetHealth(services);
        int code = all.Length == 0 ? StatusCodes.Status404NotFound : all.Max(static health => health.Code);
        string reason = all.FirstOrDefault(health => health.Code == code)?.Status ?? $"ServiceName {name} Not Found";
        exchange.SetHeader("X-Consul-Reason", reason);
        if (WantsText(exchange))
        {
            exchange.Text(code, reason, PlainText);
            return;
        }

        exchange.Json(code, (all, datacenter), static (writer, value) =>
        {
            writer.WriteStartArray();
            foreach (ServiceHealth health in value.all) Write(writer, health, value.datacenter);
            writer.WriteEndArray();
        });
    }

    private static bool WantsText(HttpExchange exchange) =>
        exchange.Query.Get("format") == "text"
        || exchange.RequestHeaders.Accept.ToString().StartsWith(PlainText, StringComparison.Ordinal);

    /// <summary>Computes the health of each instance in a single pass over the agent's checks.</summary>
    private ServiceHealth[] GetHealth(NodeService[] services)
    {
        if (services.Length == 0) return [];
        ILookup<string, HealthCheck> checks = agent.State.Checks().ToLookup(static check => check.ServiceId, StringComparer.Ordinal);
        HealthCheck[] ofNode = [.. checks[""]];
        return [.. services.Select(service => GetHealth(service, [.. ofNode, .. checks[service.Id]]))];
    }

    /// <param name="service">The instance.</param>
    /// <param name="checks">The node checks and the instance's service checks.</param>
    private static ServiceHealth GetHealth(NodeService service, HealthCheck[] checks)
    {
        string status = Aggregate(checks);
        int code = status switch
        {
            CheckStatus.Passing => StatusCodes.Status200OK,
            CheckStatus.Warning => StatusCodes.Status429TooManyRequests,
            _ => StatusCodes.Status503ServiceUnavailable,
        };
        return new ServiceHealth(service, checks, status, code);
    }

    private static string Aggregate(HealthCheck[] checks)
    {
        bool warning = false, critical = false;
        foreach (HealthCheck check in checks)
        {
            if (check.CheckId == LocalAgent.NodeMaintenanceCheckId
                || check.CheckId.StartsWith(LocalAgent.ServiceMaintenancePrefix, StringComparison.Ordinal))
            {
                return CheckStatus.Maintenance;
            }

            critical |= check.Status == CheckStatus.Critical;
            warning |= check.Status == CheckStatus.Warning;
        }

        return critical ? CheckStatus.Critical : warning ? CheckStatus.Warning : CheckStatus.Passing;
    }

    private static void WriteUnknown(Utf8JsonWriter writer)
    {
        writer.WriteStartObject();
        writer.WriteString("AggregatedStatus", CheckStatus.Critical);
        writer.WriteNull("Service");
        writer.WriteNull("Checks");
        writer.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter writer, ServiceHealth health, string datacenter)
    {
        writer.WriteStartObject();
        writer.WriteString("AggregatedStatus", health.Status);
        writer.WritePropertyName("Service");
        AgentServiceJson.Write(writer, health.Service, datacenter);
        writer.WriteStartArray("Checks");
        foreach (HealthCheck check in health.Checks) Write(writer, check);
        writer.WriteEndArray();
        writer.WriteEndObject();
    }

    /// <summary>
    /// Writes a check as this endpoint reports it: with every definition field present, even if unset, and an empty type.
    /// </summary>
    private static void Write(Utf8JsonWriter writer, HealthCheck check)
    {
        writer.WriteStartObject();
        writer.WriteString("Node", check.Node);
        writer.WriteString("CheckID", check.CheckId);
        writer.WriteString("Name", check.Name);
        writer.WriteString("Status", check.Status);
        writer.WriteString("Notes", check.Notes);
        writer.WriteString("Output", check.Output);
        writer.WriteString("ServiceID", check.ServiceId);
        writer.WriteString("ServiceName", check.ServiceName);
        if (check.ServiceTags is null) writer.WriteNull("ServiceTags");
        else writer.WriteStartArray("ServiceTags");
        foreach (string tag in check.ServiceTags ?? []) writer.WriteStringValue(tag);
        if (check.ServiceTags is not null) writer.WriteEndArray();
        writer.WriteString("Type", "");
        WriteEmptyDefinition(writer);
        writer.WriteNumber("CreateIndex", check.CreateIndex);
        writer.WriteNumber("ModifyIndex", check.ModifyIndex);
        writer.WriteEndObject();
    }

    private static void WriteEmptyDefinition(Utf8JsonWriter writer)
    {
        writer.WriteStartObject("Definition");
        writer.WriteString("Interval", "0s");
        writer.WriteString("Timeout", "0s");
        writer.WriteString("DeregisterCriticalServiceAfter", "0s");
        writer.WriteString("HTTP", "");
        writer.WriteNull("Header");
        writer.WriteString("Method", "");
        writer.WriteString("Body", "");
        writer.WriteString("TLSServerName", "");
        writer.WriteBoolean("TLSSkipVerify", false);
        writer.WriteString("TCP", "");
        writer.WriteString("GRPC", "");
        writer.WriteBoolean("GRPCUseTLS", false);
        writer.WriteEndObject();
    }

    private sealed record ServiceHealth(NodeService Service, HealthCheck[] Checks, string Status, int Code);
}
