using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Agent.Persistence;
using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>The agent's local checks: <c>/v1/agent/check…</c>.</summary>
internal sealed class AgentChecksEndpoint(LocalAgent agent, AgentAuthorization authorization)
{
    public void Map(RouteTable routes)
    {
        routes.Add("/v1/agent/checks", "GET", authorization.WithAuthorizer(ListAsync));
        routes.Add(
            "/v1/agent/check/register", "PUT", authorization.WithAuthorizer(RegisterAsync),
            new() { BodyPermission = [AccessResource.Node, AccessResource.Service] });
        routes.Add(
            "/v1/agent/check/deregister/", "PUT", authorization.WithAuthorizer(DeregisterAsync),
            new() { Argument = PathArgument.CatalogId, Audit = HttpAudit.NameArgument("deregister", "check") });
        var update = new RouteTraits { Argument = PathArgument.CatalogId, Audit = HttpAudit.NameArgument("update", "check") };
        routes.Add("/v1/agent/check/pass/", "PUT", Reports(CheckStatus.Passing), update);
        routes.Add("/v1/agent/check/warn/", "PUT", Reports(CheckStatus.Warning), update);
        routes.Add("/v1/agent/check/fail/", "PUT", Reports(CheckStatus.Critical), update);
        routes.Add(
            "/v1/agent/check/update/", "PUT", authorization.WithAuthorizer(UpdateAsync),
            update with { BodyPermission = [AccessResource.Node, AccessResource.Service] });
    }

    private async ValueTask ListAsync(HttpExchange exchange, Authorizer caller)
    {
        if (exchange.RejectsNamespace()) return;
        IReadOnlyList<HealthCheck> all = agent.State.Checks();
        if (!caller.ReadsCatalog)
            all = AgentAuthorization.Filter(exchange, all, check => LocalEntryAuthorization.MayRead(caller, check, agent.State));
        if (all.Count >= ConnectionThread.LongList) await ConnectionThread.LeaveAsync();
        if (await FilterAsync(exchange, all) is not { } checks) return;
        exchange.Json(checks, static (writer, value) =>
        {
            writer.WriteStartObject();
            foreach (HealthCheck check in value)
            {
                writer.WritePropertyName(check.CheckId);
                RecordJson.Write(writer, check);
            }

            writer.WriteEndObject();
        });
    }

    /// <summary>
    /// Applies <c>?filter</c>. Returns null if an error response has been set. Unlike in other endpoints, selectors are validated only if
    /// there is at least one check, and selector errors have no prefix.
    /// </summary>
    private static async ValueTask<IReadOnlyList<HealthCheck>?> FilterAsync(HttpExchange exchange, IReadOnlyList<HealthCheck> checks)
    {
        if (exchange.Query.Get("filter") is not { Length: > 0 } text) return checks;
        if (!FilterExpression.TryParse(text, out FilterExpression? expression, out string error))
        {
            exchange.Error(error);
            return null;
        }

        if (checks.Count == 0) return checks;
        if (expression!.TryBind(FilterSelectors.HealthCheck, out Predicate<HealthCheck>? test, out error))
            return await exchange.FilterAsync(checks, test);
        exchange.Error(error);
        return null;
    }

    private async ValueTask RegisterAsync(HttpExchange exchange, Authorizer caller)
    {
        if (exchange.RejectsNamespace()) return;
        ReadOnlyMemory<byte> body = await exchange.ReadBodyAsync();
        if (!TryDecode(body, "structs.CheckDefinition", RecordInput.CheckType, out CheckType? check, out string error))
        {
            exchange.Text(StatusCodes.Status400BadRequest, $"Request decode failed: {error}");
            return;
        }

        string checkId = check!.CheckId.Length > 0 ? check.CheckId : check.Name;
        string? problem = check.Name.Length == 0 ? "Missing check name"
            : check.Status.Length > 0 && !AgentRequests.IsStatus(check.Status) ? "Bad check status"
            : AgentRequests.ValidateCheck(check) ?? LocalAgent.FindReservedIdError(checkId, check.ServiceId);
        if (problem is not null)
        {
            exchange.Text(StatusCodes.Status400BadRequest, problem);
            return;
        }

        exchange.Audit?.Add("register", "check", checkId);
        string? rejection = await agent.Changes.RunAsync(() =>
            LocalEntryAuthorization.AuthorizeCheck(caller, checkId, check.ServiceId, agent.State)
            ?? agent.AddCheck(check, exchange.ExplicitToken(), DefinitionSource.Remote, persist: true));
        if (rejection is null) await agent.Syncer.SyncChangesNowAsync(CancellationToken.None);
        if (exchange.Options.ApiVersion.ReportsUnknownLocalIds && rejection == LocalAgent.DescribeMissingService(check.ServiceId))
            exchange.NotFound(rejection);
        else exchange.Finish(rejection);
    }

    private async ValueTask DeregisterAsync(HttpExchange exchange, Authorizer caller)
    {
        if (exchange.RejectsNamespace() || await exchange.RejectsUnknownCheckAsync(agent)) return;
        string? error = await agent.Changes.RunAsync(
            () => LocalEntryAuthorization.AuthorizeCheckChange(caller, exchange.Argument, agent.State)
                ?? agent.RemoveCheck(exchange.Argument));
        await exchange.FinishChangeAsync(agent, error);
    }

    private HttpHandler Reports(string status) => authorization.WithAuthorizer((exchange, caller) =>
        exchange.RejectsNamespace() ? default : SetAsync(exchange, caller, status, exchange.Query.Get("note") ?? ""));

    private async ValueTask UpdateAsync(HttpExchange exchange, Authorizer caller)
    {
        if (exchange.RejectsNamespace()) return;
        ReadOnlyMemory<byte> body = await exchange.ReadBodyAsync();
        if (!TryDecode(body, "checkUpdate", Decode, out CheckUpdate? update, out string error))
        {
            exchange.Text(StatusCodes.Status400BadRequest, $"Request decode failed: {error}");
            return;
        }

        if (!AgentRequests.IsStatus(update!.Status))
        {
            exchange.Text(StatusCodes.Status400BadRequest, $"Invalid check status: '{update.Status}'");
            return;
        }

        await SetAsync(exchange, caller, update.Status, update.Output);
    }

    private async ValueTask SetAsync(HttpExchange exchange, Authorizer caller, string status, string output)
    {
        // A new status runs the health watchers and starts a catalog write. A heartbeat that repeats the status does neither.
        if (agent.State.Check(exchange.Argument)?.Status != status) await ConnectionThread.LeaveAsync();
        if (await exchange.RejectsUnknownCheckAsync(agent)) return;
        string? error = LocalEntryAuthorization.AuthorizeCheckChange(caller, exchange.Argument, agent.State)
            ?? await agent.UpdateTtlAsync(exchange.Argument, status, output);
        if (error == LocalAgent.SlowTtlWrite)
        {
            exchange.Warn(error);
            error = null;
        }

        if (error is null) await agent.SyncTtlAsync(exchange.Argument);
        exchange.Finish(error);
    }

    private static CheckUpdate Decode(JsonFields fields) => new(fields.String("Status"), fields.String("Output"));

    private static bool TryDecode<T>(ReadOnlyMemory<byte> body, string typeName, Func<JsonFields, T> decode, out T? value, out string error)
        where T : class
    {
        value = null;
        if (!JsonInput.TryParse(body, out JsonElement root, out error)) return false;
        var fields = new JsonFields(root, typeName);
        value = decode(fields);
        error = fields.Finish() ?? "";
        return error.Length == 0;
    }

    private sealed record CheckUpdate(string Status, string Output);
}
