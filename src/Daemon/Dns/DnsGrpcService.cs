using System.Buffers;
using Consul.Fast.Daemon.Dns.Listeners;
using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Datagrams;
using Consul.Fast.Net.Http2;
using Consul.Fast.Net.Protobuf;

namespace Consul.Fast.Daemon.Dns;

/// <summary>The gRPC service <c>DNSService</c>, through which consul-dataplane relays the queries of its pod. Thread safe.</summary>
internal sealed class DnsGrpcService(PendingQueries queries)
{
    private const int Tcp = 1, Udp = 2;

    [ThreadStatic]
    private static ReplyWriter? _writer;

    public void AddTo(GrpcRouter router) => router.Add("/hashicorp.consul.dns.DNSService/Query", Read, QueryAsync);

    private static RelayedQuery Read(ref ProtobufReader reader)
    {
        var query = new RelayedQuery([], 0);
        while (reader.ReadTag() is > 0 and int field)
        {
            if (field == 1) query = query with { Message = reader.ReadBytes().ToArray() };
            else if (field == 2) query = query with { Protocol = reader.ReadInt32() };
            else reader.Skip();
        }

        return query;
    }

    private async ValueTask<GrpcStatus> QueryAsync(Http2Stream stream, RelayedQuery query)
    {
        if (query.Protocol is not (Tcp or Udp))
            return new GrpcStatus(GrpcCode.InvalidArgument, $"the protocol must be {Tcp} for TCP or {Udp} for UDP, not {query.Protocol}");
        if (DnsQuery.TryRead(query.Message, out _) is QueryStatus.Dropped or QueryStatus.Malformed)
            return new GrpcStatus(GrpcCode.Internal, "failure decoding dns request: the message is not a valid DNS query");

        // A lookup must not stall the connection's read loop, which also serves xDS.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var request = new DnsRequest(stream.RemoteEndPoint is { } client ? PeerAddress.From(client) : default, query.Protocol == Tcp)
        {
            Token = stream.FindHeader(GrpcRouter.TokenHeader),
        };
        ReadOnlyMemory<byte> response = Respond(request, query.Message, out PendingQuery? pending);
        if (pending is not null) response = await FinishAsync(pending, query.Message, stream.Aborted);
        return response.IsEmpty
            ? new GrpcStatus(GrpcCode.Unavailable, "the server dropped the query, because too many are pending or it is stopping")
            : await GrpcRouter.ReplyAsync(stream, response, static (writer, message) => writer.WriteBytes(1, message.Span));
    }

    private byte[] Respond(in DnsRequest request, byte[] message, out PendingQuery? pending)
    {
        using IMemoryOwner<byte> buffer = PinnedBlockPool.Large.Rent();
        _writer ??= new ReplyWriter((ulong)Random.Shared.NextInt64());
        return buffer.Memory.Span[..queries.Responder.TryRespond(request, message, _writer, buffer.Memory.Span, out pending)].ToArray();
    }

    private async Task<ReadOnlyMemory<byte>> FinishAsync(PendingQuery pending, byte[] message, CancellationToken aborted)
    {
        ReadOnlyMemory<byte> response = default;
        await queries.FinishAsync(pending, message, Keep, aborted);
        return response;

        ValueTask Keep(DnsRequest request, ReadOnlyMemory<byte> finished)
        {
            response = finished.ToArray();
            return default;
        }
    }

    /// <param name="Protocol">How the pod has sent the message, which determines the size limit of the response.</param>
    private sealed record RelayedQuery(byte[] Message, int Protocol);
}
