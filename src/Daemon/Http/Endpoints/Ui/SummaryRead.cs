using System.Collections.Concurrent;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// Reads a summary of the catalog for the web UI. Our servers send the finished JSON; if the servers lack that RPC, the agent summarizes a
/// dump.
/// </summary>
/// <param name="dumpMethod">The RPC that all servers have.</param>
/// <param name="renderDump">Summarizes the dump and writes the response.</param>
internal sealed class SummaryRead<TRequest, TDump>(
    RpcServices services, TimeProvider time, ServiceMethod<TRequest, TDump> dumpMethod, ReadRenderer<TRequest, TDump> renderDump)
    where TRequest : QueryRequest, new()
    where TDump : class
{
    private const long UnsupportedMs = 10 * 60 * 1000;

    /// <summary>
    /// Per datacenter, the time until which the summary RPCs are skipped. Servers that lack them log an error for every attempt.
    /// </summary>
    private readonly ConcurrentDictionary<string, long> _unsupportedUntil = new(StringComparer.Ordinal);

    /// <param name="full">The RPC for a request without <c>?summary</c>; null to use the dump.</param>
    /// <param name="brief">The RPC for a request with <c>?summary</c>.</param>
    public HttpHandler CreateHandler(ServiceMethod<TRequest, PackedJson>? full, ServiceMethod<TRequest, PackedJson> brief)
    {
        HttpHandler readFull = Create(full), readBrief = Create(brief);
        // The servers send finished JSON, which is never indented.
        HttpHandler readPretty = Create(summaries: null);
        return exchange => (exchange.IsPretty ? readPretty : exchange.Query.Has("summary") ? readBrief : readFull)(exchange);

        HttpHandler Create(ServiceMethod<TRequest, PackedJson>? summaries) =>
            ReadRoute.Create<TRequest, Listing>(request => FetchAsync(request, summaries), ReadStyle.PeeredUi, RenderAsync).HandleAsync;
    }

    /// <param name="summaries">The RPC to try before the dump; null for none.</param>
    private async ValueTask<RpcResult<Listing>> FetchAsync(TRequest request, ServiceMethod<TRequest, PackedJson>? summaries)
    {
        // On a server, the RPCs may scan the whole catalog on the calling thread.
        await ConnectionThread.LeaveAsync();
        if (summaries is not null && time.GetTickCount() >= _unsupportedUntil.GetValueOrDefault(request.Datacenter))
        {
            RpcResult<PackedJson> packed = await services.ReadOrStaleAsync(summaries, request);
            if (packed.Error is null) return RpcResult<Listing>.Ok(new Listing(packed.Value, Dump: null), packed.Meta);
            if (!RpcErrors.IsUnknownMethod(packed.Error)) return RpcResult<Listing>.Fail(packed.Error);
            _unsupportedUntil[request.Datacenter] = time.GetTickCount() + UnsupportedMs;
        }

        RpcResult<TDump> dump = await services.ReadOrStaleAsync(dumpMethod, request);
        return dump.Error is null
            ? RpcResult<Listing>.Ok(new Listing(Packed: null, dump.Value), dump.Meta) : RpcResult<Listing>.Fail(dump.Error);
    }

    private async ValueTask RenderAsync(ReadResponse response, TRequest request, Listing listing)
    {
        if (listing.Packed is not { Gzip: var gzip })
        {
            await renderDump(response, request, listing.Dump!);
            return;
        }

        bool isGzip = response.Compresses(gzip.Length);
        await response.SharedJsonAsync(isGzip ? gzip : await Task.Run(() => GzipBody.Unpack(gzip)), isGzip);
    }

    /// <summary>Either the servers' summaries or the dump.</summary>
    private sealed record Listing(PackedJson? Packed, TDump? Dump);
}
