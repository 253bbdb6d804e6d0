using System.Text;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/snapshot</c>.</summary>
internal sealed class SnapshotEndpoint(ISnapshots snapshots)
{
    public void Map(RouteTable routes) => routes.Add("/v1/snapshot", "GET,PUT", Handle, new() { IsUnsafeToRetry = true });

    private ValueTask Handle(HttpExchange exchange)
    {
        // "stale" is the only consistency parameter that applies here.
        var request = new DcSpecificRequest { AllowStale = exchange.Query.Has("stale") };
        request.Token = exchange.Token();
        request.Datacenter = exchange.Datacenter();
        request.Cancellation = exchange.ConnectionLost;
        return HttpMethods.IsGet(exchange.Method) ? SaveAsync(exchange, request) : RestoreAsync(exchange, request);
    }

    private async ValueTask SaveAsync(HttpExchange exchange, DcSpecificRequest request)
    {
        RpcResult<Stream> result = await snapshots.SaveAsync(request);
        if (result.Error is { } error)
        {
            exchange.Error(error);
            return;
        }

        await using Stream archive = result.Value;
        new ReadResponse(exchange, result.Meta).WithMeta();
        await using Stream output = await exchange.BeginStreamAsync(StatusCodes.Status200OK, "application/x-gzip");
        await archive.CopyToAsync(output, request.Cancellation);
    }

    private async ValueTask RestoreAsync(HttpExchange exchange, DcSpecificRequest request)
    {
        RpcResult<IReadOnlyList<string>> result = await snapshots.RestoreAsync(request, exchange.BodyStream);
        if (result.Error is { } error)
        {
            exchange.Error(error);
            return;
        }

        // The body lists only what the restore left out, or what will not work.
        var skipped = new StringBuilder();
        foreach (string line in result.Value)
        {
            if (line.StartsWith(StateFeature.RaisedPrefix, StringComparison.Ordinal)) exchange.WarnOfStateLevel(line);
            else skipped.Append(line).Append('\n');
        }

        if (skipped.Length == 0) exchange.Empty();
        else exchange.Text(StatusCodes.Status200OK, skipped.ToString());
    }
}
