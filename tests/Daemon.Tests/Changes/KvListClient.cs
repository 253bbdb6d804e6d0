using System.Buffers;
using System.Collections.Concurrent;
using Consul.Fast.Daemon.Cache.Changes;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Rpc;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Changes;

/// <summary>A client agent's <see cref="KvListReader"/>, whose RPCs are encoded, recorded, and passed to a local server.</summary>
internal sealed class KvListClient : IDisposable
{
    private readonly RpcServices _server;

    public KvListClient(RpcServices server, long? limit = null)
    {
        _server = server;
        Services = new MethodTable().Serve(KvsMethods.ListChanges, SendChangesAsync).Serve(KvsMethods.List, SendListAsync).AsServices();
        Listings = new KvListings("dc1", () => HasOutdatedServers, Time, limit);
        Reader = new KvListReader(Services, Listings, Time);
    }

    public FakeTimeProvider Time { get; } = new();

    public RpcServices Services { get; }

    public KvListings Listings { get; }

    public KvListReader Reader { get; }

    public bool HasOutdatedServers { get; set; }

    /// <summary>Delays or replaces the replies to <c>KVS.ListChanges</c>.</summary>
    public Func<RpcResult<KvListChanges>, Task<RpcResult<KvListChanges>>> Intercept { get; set; } = Task.FromResult;

    /// <summary>The kind of each reply: <c>list</c>, <c>error</c>, <c>resync</c>, <c>revalidated</c>, or the number of changes.</summary>
    public ConcurrentQueue<string> Replies { get; } = new();

    /// <summary>Returns the replies since the previous call.</summary>
    public string TakeReplies()
    {
        string replies = string.Join(' ', Replies);
        Replies.Clear();
        return replies;
    }

    public void Dispose() => Listings.Dispose();

    private static T Transmit<T>(T message, RpcEncoder<T> write, RpcDecoder<T> read)
    {
        var bytes = new ArrayBufferWriter<byte>();
        write(new MsgPackWriter(bytes), message);
        var reader = new MsgPackReader(bytes.WrittenSpan);
        return read(ref reader);
    }

    private async ValueTask<RpcResult<KvListChanges>> SendChangesAsync(KvListChangesRequest request)
    {
        RpcResult<KvListChanges> reply = await SendAsync(KvsMethods.ListChanges, request);
        reply = await Intercept(reply);
        Replies.Enqueue(reply switch
        {
            { Error: not null } => "error",
            { Value.Resync: true } => "resync",
            { Value.Revalidated: true } => "revalidated",
            _ => $"{reply.Value.Changes.Count}",
        });
        return reply;
    }

    private async ValueTask<RpcResult<IReadOnlyList<KvRow>>> SendListAsync(KeyRequest request)
    {
        RpcResult<IReadOnlyList<KvRow>> reply = await SendAsync(KvsMethods.List, request);
        Replies.Enqueue("list");
        return reply;
    }

    private async ValueTask<RpcResult<TReply>> SendAsync<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request)
        where TRequest : QueryRequest
    {
        TRequest received = Transmit(request, method.WriteRequest, method.ReadRequest);
        received.Cancellation = request.Cancellation;
        RpcResult<TReply> reply = await _server.CallAsync(method, received);
        if (request.Cancellation.IsCancellationRequested) return RpcResult<TReply>.Fail(RpcErrors.Canceled);
        return reply.Error is null ? Transmit(reply, method.WriteReply, method.ReadReply) : reply;
    }
}
