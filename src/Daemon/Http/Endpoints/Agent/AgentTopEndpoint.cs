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
internal sealed class AgentTopEndpoint(RequestSampler sampler, AgentAuthorization authorization, TimeProvider time)
{
    private const int SecondsMax = 60;
    private const int RowsMax = 100;

    public void Map(RouteTable routes)
    {
        routes.Add(
            "/v1/agent/top", "GET", authorization.Reads(AccessResource.Operator, exchange => TopAsync(exchange, routes)),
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

        if (await sampler.SampleAsync(TimeSpan.FromSeconds(seconds), time, exchange.Aborted) is not { } sample)
        {
            exchange.Text(StatusCodes.Status429TooManyRequests, "Too many clients are already sampling requests");
            return;
        }

        // Authorizes again, because the token may have been revoked or narrowed while the requests were counted.
        await authorization.Reads(AccessResource.Operator, _ => ReportAsync(exchange, sample, seconds, routes))(exchange);
    }

    private async ValueTask ReportAsync(HttpExchange exchange, RequestSample sample, int seconds, RouteTable routes)
    {
        ResolvedToken viewer = await authorization.ResolveAsync(exchange.Token());
        (IReadOnlyList<TopCounter.UsageCounter> clients, IReadOnlyList<TopCounter.UsageCounter> secrets,
            IReadOnlyList<TopCounter.UsageCounter> paths) =
            sample.Top(RowsMax, new TopPaths(routes, viewer.Authorizer).Redact);
        var tokens = new List<TopRow>();
        foreach (TopCounter.UsageCounter use in authorization.IsEnabled ? secrets : [])
        {
            (string token, string description) = await DescribeAsync(use.Name, viewer);
            tokens.Add(Row(token, use) with { TokenDescription = description });
        }

        var backlogs = new List<TopBacklog>();
        foreach (Backlog<Requester> backlog in exchange.Options.Overload?.GetBacklogs().Take(RowsMax) ?? [])
        {
            (string token, string description) = authorization.IsEnabled ? await DescribeAsync(backlog.Key.Secret, viewer) : ("", "");
            double delay = Math.Round(backlog.Delay.TotalMilliseconds, 3);
            backlogs.Add(new TopBacklog(backlog.Key.ToString(), token, backlog.Waiting, delay, backlog.Rejected, backlog.IsThrottled)
            {
                TokenDescription = description,
            });
        }

        var report = new TopReport(
            seconds, sample.Requests, [.. clients.Select(CreateClientRow)], tokens, Rows(paths), backlogs, ListWatchers(exchange));
        exchange.Json(report, RecordJson.Write);
    }

    private TopWatchers[] ListWatchers(HttpExchange exchange)
    {
        IEnumerable<TopWatchers> overHttp =
            from each in exchange.Watches.List()
            select new TopWatchers(each.Client?.ToString() ?? "@", $"GET {each.Route?.Pattern}", each.Count);
        IEnumerable<TopWatchers> overRpc =
            from each in sampler.ListBlockingRpcs().CountBy(static call => call)
            let client = RequestSampler.SplitClient(sampler.GetRpcClient(each.Key.Caller))
            select new TopWatchers(client.Address, each.Key.Method, each.Value) { Server = client.Server };
        return [.. overHttp.Concat(overRpc).OrderByDescending(static each => each.Waiting).Take(RowsMax)];
    }

    /// <summary>Returns a token's accessor ID or a placeholder, and its description if the viewer may read that.</summary>
    private async ValueTask<(string Name, string Description)> DescribeAsync(string secret, ResolvedToken viewer)
    {
        if (secret.Length == 0) return ("anonymous", "");
        ResolvedToken token = await authorization.ResolveAsync(secret);
        if (token.AccessorId.Length == 0) return (token.Error is null ? "agent" : "unknown", "");
        return (token.AccessorId, viewer.MayReadToken(token.AccessorId) ? token.Token?.Description ?? "" : "");
    }

    private static TopRow[] Rows(IReadOnlyList<TopCounter.UsageCounter> uses) => [.. uses.Select(static use => Row(use.Name, use))];

    private static TopRow Row(string name, TopCounter.UsageCounter use) =>
        new(name, use.Requests, Math.Round(use.Milliseconds, 3)) { Blocking = use.Blocking };

    private static TopRow CreateClientRow(TopCounter.UsageCounter use)
    {
        (string address, string server) = RequestSampler.SplitClient(use.Name);
        return Row(address, use) with { Server = server };
    }
}
