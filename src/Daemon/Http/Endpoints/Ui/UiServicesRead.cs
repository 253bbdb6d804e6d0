using System.Collections.Concurrent;
using System.Text.Json;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// <c>/v1/internal/ui/services</c>. Our servers summarize the services themselves; with Consul servers, the agent summarizes a dump of all
/// instances. <c>?summary</c> selects a shorter form.
/// </summary>
internal sealed class UiServicesRead(RpcServices services, TimeProvider time)
{
    private const long UnsupportedMs = 10 * 60 * 1000;

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<ServiceSummary>> s_writeServices =
        JsonLists.Writer<ServiceSummary>(RecordJson.Write);

    private static readonly Action<Utf8JsonWriter, IReadOnlyList<ServiceBrief>> s_writeBriefs =
        JsonLists.Writer<ServiceBrief>(RecordJson.Write);

    /// <summary>
    /// Per datacenter, the time until which the summary RPCs are skipped. Servers that lack them log an error for every attempt.
    /// </summary>
    private readonly ConcurrentDictionary<string, long> _unsupportedUntil = new(StringComparer.Ordinal);

    public HttpHandler CreateHandler()
    {
        HttpHandler full = Create(InternalMethods.ServiceSummaries);
        HttpHandler brief = Create(InternalMethods.ServiceBriefs);
        // The servers send finished JSON, which is never indented.
        HttpHandler pretty = Create(summaries: null);
        return exchange => (exchange.IsPretty ? pretty : exchange.Query.Has("summary") ? brief : full)(exchange);

        HttpHandler Create(ServiceMethod<ServiceDumpRequest, PackedJson>? summaries) =>
            ReadRoute.Create<ServiceDumpRequest, Listing>(request => FetchAsync(request, summaries), ReadStyle.Ui, RenderAsync).HandleAsync;
    }

    /// <param name="summaries">The RPC to try before the dump; null for none.</param>
    private async ValueTask<RpcResult<Listing>> FetchAsync(
        ServiceDumpRequest request, ServiceMethod<ServiceDumpRequest, PackedJson>? summaries)
    {
        // On a server, the RPCs scan the whole catalog on the calling thread.
        await ConnectionThread.LeaveAsync();
        if (summaries is not null && time.GetTickCount() >= _unsupportedUntil.GetValueOrDefault(request.Datacenter))
        {
            RpcResult<PackedJson> packed = await services.ReadOrStaleAsync(summaries, request);
            if (packed.Error is null) return RpcResult<Listing>.Ok(new Listing(packed.Value, Dump: null), packed.Meta);
            if (!RpcErrors.IsUnknownMethod(packed.Error)) return RpcResult<Listing>.Fail(packed.Error);
            _unsupportedUntil[request.Datacenter] = time.GetTickCount() + UnsupportedMs;
        }

        RpcResult<IndexedNodesWithGateways> dump = await services.ReadOrStaleAsync(InternalMethods.ServiceDump, request);
        return dump.Error is null
            ? RpcResult<Listing>.Ok(new Listing(Packed: null, dump.Value), dump.Meta) : RpcResult<Listing>.Fail(dump.Error);
    }

    private static async ValueTask RenderAsync(ReadResponse response, ServiceDumpRequest request, Listing listing)
    {
        if (listing.Packed is { Gzip: var gzip })
        {
            bool isGzip = response.Compresses(gzip.Length);
            await response.SharedJsonAsync(isGzip ? gzip : await Task.Run(() => GzipBody.Unpack(gzip)), isGzip);
            return;
        }

        IReadOnlyList<CheckServiceNode> instances = listing.Dump!.Nodes ?? [];
        if (instances.Count >= ConnectionThread.LongList) await ConnectionThread.LeaveAsync();
        if (response.Query.Has("summary")) await response.JsonAsync([.. ServiceSummaries.SummarizeBriefly(instances)], s_writeBriefs);
        else await response.JsonAsync([.. ServiceSummaries.Summarize(instances, listing.Dump.Gateways ?? [])], s_writeServices);
    }

    /// <summary>Either the servers' summaries or the dump.</summary>
    private sealed record Listing(PackedJson? Packed, IndexedNodesWithGateways? Dump);
}
