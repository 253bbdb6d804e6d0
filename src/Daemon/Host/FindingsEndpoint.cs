using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Cli.Doctor;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Host;

/// <summary>
/// <c>/v1/internal/ui/findings</c>: runs the checks of <c>doctor</c> that the web UI's overview shows. The checks read the HTTP API with
/// the caller's token, so the response reveals only what the caller could request directly.
/// </summary>
internal sealed class FindingsEndpoint(RouteTable routes, AgentAuthorization authorization, TimeProvider time, ILogger logger)
{
    private static readonly HashSet<string> s_areas =
        [Areas.Backups, Areas.Certificates, Areas.Federation, Areas.Peering, Areas.Performance];

    /// <summary>Needs no <see cref="RouteTraits.BlockedWith"/> routes, because each subrequest is checked separately.</summary>
    public void Map() => routes.Add(
        "/v1/internal/ui/findings", "GET", authorization.Reads(AccessResource.Operator, ReportAsync), new() { BlockedWith = [] });

    private async ValueTask ReportAsync(HttpExchange exchange)
    {
        string datacenter = exchange.Datacenter() == exchange.Options.Node.Datacenter ? "" : exchange.Datacenter();
        var api = new Subrequests(routes, exchange, logger);
        var diagnosis = new Diagnosis(s_areas);

        // A remedy names the token's variable, so any value will do.
        string token = authorization.IsEnabled ? "set" : "";
        var caller = new ClientSettings { Address = exchange.Origin, Datacenter = datacenter, Token = token };
        var remedies = new Remedies("consul-fast", [], caller);
        await new DoctorChecks(new DoctorClient(GetAsync, datacenter, time, exchange.Aborted), diagnosis, remedies).RunAsync();
        exchange.Json(diagnosis.ToReport(), RecordJson.Write);

        async Task<Reply> GetAsync(string path, QueryText? query, CancellationToken cancellation)
        {
            query = (query ?? new QueryText()).AddIf(datacenter.Length > 0, "dc", datacenter);
            (int status, byte[] body) = await api.GetAsync($"{path}{query}", cancellation);
            return Reply.CreateResponse(status, body);
        }
    }
}
