using System.Globalization;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc.Overload;
using Consul.Fast.Daemon.Rpc.Overload.Core;
using Consul.Fast.Daemon.Telemetry.Traffic;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// <c>/v1/agent/top</c>: counts requests for a few seconds. The report contains no secrets, and only names that the caller may read.
/// </summary>
internal sealed class AgentTopEndpoint(RequestWatch watch, AgentAuthorization rights)
{
    private const int SecondsMax = 60;
    private const int RowsMax = 100;

    public void Map(RouteTable routes)
    {
        routes.Add(
            "/v1/agent/top", "GET", rights.Reads(AccessResource.Operator, exchange => TopAsync(exchange, routes)),
            new() { Parameters = KnownParameters.Local.With("seconds"), BlockedWith = ["/v1/agent/monitor"] });
    }

    private async ValueTask TopAsync(HttpExchange exchange, RouteTable routes)
    {
        int seconds = 5;
        if (exchange.Query.Get("seconds") is { Length: > 0 } text
            && (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out seconds) || seconds is 0 or > SecondsMax))
        {
            exchange.BadRequest($"seconds must be a number from 1 to {SecondsMax}");
            return;
        }

        if (await watch.LookAsync(TimeSpan.FromSeconds(seconds), exchange.Aborted) is not { } look)
        {
            exchange.Text(StatusCodes.Status429TooManyRequests, "Too many clients are already sampling requests");
            return;
        }

        // Authorizes again, because the token may have been revoked or narrowed while the requests were counted.
        HttpHandler report = rights.Asks((_, viewer) => ReportAsync(exchange, look, seconds, new TopPaths(routes, viewer)));
        await rights.Reads(AccessResource.Operator, report)(exchange);
    }

    private async ValueTask ReportAsync(HttpExchange exchange, RequestLook look, int seconds, TopPaths visible)
    {
        (IReadOnlyList<Tally.Use> clients, IReadOnlyList<Tally.Use> secrets, IReadOnlyList<Tally.Use> paths) =
            look.Top(RowsMax, visible.Redact);
        var tokens = new List<TopRow>();
        if (rights.AreAsked) foreach (Tally.Use use in secrets) tokens.Add(Row(await NameAsync(use.Name), use));
        var backlogs = new List<TopBacklog>();
        foreach (Backlog<Requester> backlog in exchange.Options.Overload?.GetBacklogs().Take(RowsMax) ?? [])
        {
            string token = rights.AreAsked ? await NameAsync(backlog.Key.Secret) : "";
            double delay = Math.Round(backlog.Delay.TotalMilliseconds, 3);
            backlogs.Add(new TopBacklog(backlog.Key.ToString(), token, backlog.Waiting, delay, backlog.Rejected, backlog.IsThrottled));
        }

        exchange.Json(new TopReport(seconds, look.Requests, Rows(clients), tokens, Rows(paths), backlogs), RecordJson.Write);
    }

    /// <summary>Returns the accessor ID for a token secret, or a placeholder if the token has none.</summary>
    private async ValueTask<string> NameAsync(string secret)
    {
        if (secret.Length == 0) return "anonymous";
        ResolvedToken token = await rights.OfAsync(secret);
        return token.AccessorId.Length > 0 ? token.AccessorId : token.Error is null ? "agent" : "unknown";
    }

    private static TopRow[] Rows(IReadOnlyList<Tally.Use> uses) => [.. uses.Select(static use => Row(use.Name, use))];

    private static TopRow Row(string name, Tally.Use use) => new(name, use.Requests, Math.Round(use.Milliseconds, 3));
}
