using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Agent.Persistence;
using Consul.Fast.Daemon.Config.Definitions;
using Consul.Fast.Daemon.Envoy.EscapeHatches;
using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>The agent's local services: <c>/v1/agent/service…</c>.</summary>
internal sealed class AgentServicesEndpoint(
    LocalAgent agent, string datacenter, TimeProvider time, AgentAuthorization authorization, EscapeHatchAuthorization escapeHatches)
{
    public void Map(RouteTable routes)
    {
        routes.Add("/v1/agent/services", "GET", authorization.WithAuthorizer(ListAsync));
        routes.Add(
            "/v1/agent/service/", "GET",
            authorization.WithAuthorizer(new AgentServiceRead(agent, datacenter, time, authorization).CreateHandler()),
            new() { Argument = PathArgument.CatalogId });
        routes.Add(
            "/v1/agent/service/register", "PUT", authorization.WithAuthorizer(RegisterAsync),
            new() { BodyPermission = [AccessResource.Node, AccessResource.Service] });
        routes.Add(
            "/v1/agent/service/deregister/", "PUT", authorization.WithAuthorizer(DeregisterAsync),
            new() { Argument = PathArgument.CatalogId, Audit = HttpAudit.NameArgument("deregister", "service") });
        routes.Add(
            "/v1/agent/service/maintenance/", "PUT", authorization.WithAuthorizer(MaintainAsync),
            new() { Argument = PathArgument.CatalogId, Audit = HttpAudit.NameArgument("maintenance", "service") });
    }

    private async ValueTask ListAsync(HttpExchange exchange, Authorizer caller)
    {
        if (exchange.RejectsNamespace()) return;
        string filter = exchange.Query.Get("filter") ?? "";
        if (!FilterExpression.TryCompile(filter, FilterSelectors.NodeService, out Predicate<NodeService>? test, out string error))
        {
            exchange.Error(error);
            return;
        }

        IReadOnlyList<NodeService> services = agent.State.Services();
        if (services.Count >= ConnectionThread.LongList) await ConnectionThread.LeaveAsync();
        if (!caller.ReadsServices)
            services = AgentAuthorization.Filter(exchange, services, service => caller.MayRead(AccessResource.Service, service.Service));
        if (await exchange.FilterAsync(services, test) is not { } selected) return;
        exchange.Json((services: selected, datacenter), static (writer, value) =>
        {
            writer.WriteStartObject();
            foreach (NodeService service in value.services)
            {
                writer.WritePropertyName(service.Id);
                AgentServiceJson.Write(writer, service, value.datacenter);
            }

            writer.WriteEndObject();
        });
    }

    private async ValueTask RegisterAsync(HttpExchange exchange, Authorizer caller)
    {
        if (exchange.RejectsNamespace()) return;
        ReadOnlyMemory<byte> body = await exchange.ReadBodyAsync();
        if (!TryDecode(body, out ServiceDefinition? definition, out string error))
        {
            exchange.Text(StatusCodes.Status400BadRequest, $"Request decode failed: {error}");
            return;
        }

        if (definition!.Checks?.Contains(null) ?? false)
        {
            exchange.Text(StatusCodes.Status400BadRequest, "Invalid check: Checks must not contain null");
            return;
        }

        exchange.Audit?.Add("register", "service", definition.Id.Length > 0 ? definition.Id : definition.Name);
        if (Validate(definition) is { } problem)
        {
            exchange.Text(StatusCodes.Status400BadRequest, problem);
            return;
        }

        if (await AuthorizeAsync(exchange, definition, caller) is { } missing)
        {
            exchange.Error(missing);
            return;
        }

        if (await agent.FetchSettingsAsync(definition, exchange.ExplicitToken()) is { } unknown)
        {
            exchange.Error(unknown);
            return;
        }

        if (DefinitionRules.FindPortWarning(ServiceConversion.ToService(definition)) is { } warning) exchange.Warn(warning);
        bool replace = exchange.Query.Get("replace-existing-checks") is "" or "true";
        DefinitionError? rejection = await agent.Changes.RunAsync(
            () => agent.AddDefinition(definition, exchange.ExplicitToken(), DefinitionSource.Remote, persist: true, replace));
        if (rejection is null) await agent.Syncer.SyncChangesNowAsync(CancellationToken.None);
        if (rejection is { IsOfSidecar: true }) exchange.BadRequestOrLegacyError($"Invalid SidecarService: {rejection.Text}");
        else exchange.Finish(rejection?.Text);
    }

    /// <summary>
    /// Checks that the caller may register the service, and that the sidecar's token may register the sidecar. Returns the error, or null.
    /// </summary>
    private async ValueTask<string?> AuthorizeAsync(HttpExchange exchange, ServiceDefinition definition, Authorizer caller)
    {
        if (!authorization.IsEnabled) return null;
        NodeService service = ServiceConversion.ToService(definition);
        if (service.Id.Length == 0) service = service with { Id = service.Service };
        if (Authorize(caller, service) is { } rejection) return rejection;
        if (SidecarRegistration.GetIdentity(definition, exchange.Token()) is not var (sidecar, token)) return null;
        ResolvedToken its = await authorization.ResolveAsync(token);
        return its.Error ?? Authorize(its.Authorizer, sidecar);
    }

    private string? Authorize(Authorizer authorizer, NodeService service) =>
        LocalEntryAuthorization.AuthorizeService(authorizer, service, agent.State)
        ?? (escapeHatches.Allows(authorizer, service, agent.State.Service(service.Id))
            ? null : AccessErrors.Missing("mesh:write", $"escape hatches of {service.Service}"));

    private async ValueTask DeregisterAsync(HttpExchange exchange, Authorizer caller)
    {
        if (exchange.RejectsNamespace() || await exchange.RejectsUnknownServiceAsync(agent)) return;
        string? error = await agent.Changes.RunAsync(
            () => LocalEntryAuthorization.AuthorizeServiceChange(caller, exchange.Argument, agent.State)
                ?? agent.RemoveService(exchange.Argument));
        await exchange.FinishChangeAsync(agent, error);
    }

    private async ValueTask MaintainAsync(HttpExchange exchange, Authorizer caller)
    {
        string id = exchange.Argument;
        if (id.Length == 0)
        {
            exchange.Text(StatusCodes.Status400BadRequest, "Missing service ID");
            return;
        }

        if (!exchange.TryReadEnable(out bool enable) || exchange.RejectsNamespace()) return;
        if (await exchange.RejectsUnknownServiceAsync(agent)) return;
        if (LocalEntryAuthorization.AuthorizeServiceChange(caller, id, agent.State) is { } rejection)
        {
            exchange.Error(rejection);
            return;
        }

        if (!agent.State.ServiceExists(id))
        {
            exchange.NotFound($"No service registered with ID {GoText.Quote(id)}");
            return;
        }

        string? error = await agent.Changes.RunAsync(() => enable
            ? agent.EnableServiceMaintenance(id, exchange.Query.Get("reason") ?? "", exchange.ExplicitToken())
            : agent.DisableServiceMaintenance(id));
        await exchange.FinishChangeAsync(agent, error);
    }

    private static bool TryDecode(ReadOnlyMemory<byte> body, out ServiceDefinition? definition, out string error)
    {
        definition = null;
        if (!JsonInput.TryParse(body, out JsonElement root, out error)) return false;
        var fields = new JsonFields(root, "structs.ServiceDefinition");
        definition = RecordInput.ServiceDefinition(fields);
        error = fields.Finish() ?? "";
        return error.Length == 0;
    }

    private static string? Validate(ServiceDefinition definition)
    {
        if (definition.Name.Length == 0) return "Missing service name";
        if (ServiceAddress.Validate(definition.Address) is { } address) return address;
        if (DefinitionRules.FindWeightsError(definition.Weights) is { } weights) return $"Invalid Weights: {weights}";
        if (ServiceMeta.Check(definition.Kind, definition.Meta) is { } meta) return $"Invalid Service Meta: {meta}";
        if (ServiceKindRules.Check(ServiceConversion.ToServiceWithSidecar(definition)) is { } mesh) return mesh;
        if (FindReservedIdError(definition) is { } reserved) return reserved;
        foreach (CheckType check in definition.AllChecks)
        {
            if (AgentRequests.ValidateCheck(check) is { } error) return error;
            if (check.Status.Length > 0 && !AgentRequests.IsStatus(check.Status))
            {
                return "Status for checks must 'passing', 'warning', 'critical'";
            }
        }

        return null;
    }

    private static string? FindReservedIdError(ServiceDefinition definition)
    {
        IEnumerable<CheckType> checks = ServiceRegistration.GetChecks(definition);
        if (definition.Connect?.SidecarService is { } sidecar) checks = checks.Concat(ServiceRegistration.GetChecks(sidecar));
        return checks.Select(static check => LocalAgent.FindReservedIdError(check.CheckId, check.ServiceId))
            .FirstOrDefault(static error => error is not null);
    }
}
