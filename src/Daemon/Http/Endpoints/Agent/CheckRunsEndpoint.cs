using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>When the agent's checks last ran, and running one on request. The times stay on the agent.</summary>
internal sealed class CheckRunsEndpoint(LocalAgent agent, AgentAuthorization authorization)
{
    public void Map(RouteTable routes)
    {
        routes.Add("/v1/agent/check-runs", "GET", authorization.WithAuthorizer(ListAsync), new() { BlockedWith = ["/v1/agent/checks"] });
        routes.Add("/v1/agent/check/run/", "PUT", authorization.WithAuthorizer(RunAsync), new()
        {
            Argument = PathArgument.CatalogId,
            Audit = HttpAudit.NameArgument("run", "check"),
            BlockedWith = ["/v1/agent/check/update/"],
        });
    }

    private async ValueTask ListAsync(HttpExchange exchange, Authorizer caller)
    {
        if (exchange.RejectsNamespace()) return;
        CheckRunReport[] rows = await agent.Changes.RunAsync(() => AgentAuthorization
            .Filter(exchange, agent.State.Checks(), check => LocalEntryAuthorization.MayRead(caller, check, agent.State))
            .Select(CreateReport).ToArray());
        exchange.Json(rows, static (writer, all) =>
        {
            writer.WriteStartArray();
            foreach (CheckRunReport row in all) RecordJson.Write(writer, row);
            writer.WriteEndArray();
        });
    }

    private async ValueTask RunAsync(HttpExchange exchange, Authorizer caller)
    {
        if (exchange.RejectsNamespace() || !exchange.RequireArgument("Missing check ID")) return;
        string id = exchange.Argument;
        (HealthCheck? check, string? denial, IRunningCheck? runner) = await agent.Changes.RunAsync(() =>
        {
            HealthCheck? found = agent.State.Check(id);
            IRunningCheck? running = found is null ? null : agent.RunningChecks.Find(found.CheckId);
            return (found, LocalEntryAuthorization.AuthorizeCheckChange(caller, id, agent.State), running);
        });
        if (check is null) exchange.NotFound(UnknownLocalIds.Describe("check", id));
        else if (denial is not null) exchange.Error(denial);
        else if (runner is PeriodicCheck periodic) await RunAsync(exchange, check.CheckId, periodic);
        else exchange.BadRequest($"Check {GoText.Quote(id)} cannot be run, because it has no interval");
    }

    private async ValueTask RunAsync(HttpExchange exchange, string id, PeriodicCheck runner)
    {
        await runner.RunNowAsync().WaitAsync(exchange.Aborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // The permission was for this runner. Its ID may belong to another service by now.
        CheckRunReport? row = await agent.Changes.RunAsync(
            () => agent.RunningChecks.Find(id) == runner && agent.State.Check(id) is { } check ? CreateReport(check) : null);
        if (row is null)
        {
            exchange.NotFound($"Check {GoText.Quote(id)} was deregistered or changed during its run, or the agent is shutting down");
            return;
        }

        await agent.Syncer.SyncChangesNowAsync(CancellationToken.None);
        exchange.Json(row, RecordJson.Write);
    }

    private CheckRunReport CreateReport(HealthCheck check) => new(
        check.CheckId, check.ServiceId, agent.RunningChecks.GetType(check.CheckId)?.TypeName ?? check.Type, check.Status,
        agent.RunningChecks.Find(check.CheckId)?.LastRun is { } run ? Describe(run) : null);

    private LastCheckRun Describe(CheckRun run)
    {
        TimeProvider time = agent.RunningChecks.Time;
        long started = (time.GetUtcNow() - time.GetElapsedTime(run.Started)).ToUnixTimeMilliseconds();
        return new(
            GoTime.From(DateTimeOffset.FromUnixTimeMilliseconds(started).UtcDateTime),
            GoDuration.Format(TimeSpan.FromMicroseconds((long)run.Duration.TotalMicroseconds)), run.Status,
            agent.State.DiscardCheckOutput ? "" : run.Output);
    }
}
