using System.Globalization;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Net.Http2;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Grpc;

/// <summary>
/// The gRPC methods of one port, by path. A method receives one request message, writes any number of replies to its stream, and returns
/// the final status. A bidirectional method reads its requests itself. Must be fully populated before use; thread safe after that.
/// </summary>
internal sealed class GrpcRouter(OpenCount streams, IMetrics metrics, ILogger logger) : IHttp2Service
{
    public const string TokenHeader = "x-consul-token";
    public const string MinIndexHeader = "min-query-index";
    public const string MaxWaitHeader = "max-query-time";
    public const string AllowStaleHeader = "allow-stale";
    public const string ConsistentHeader = "require-consistent";

    /// <summary>The size limit of a request, which holds only a few names and a token.</summary>
    private const int RequestBytesMax = 64 * 1024;

    /// <summary>The maximum length of the status message in the trailers.</summary>
    private const int MessageMax = 4096;

    private readonly Dictionary<string, Func<Http2Stream, ReadOnlyMemory<byte>, ValueTask<GrpcStatus>>> _methods = [];
    private readonly HashSet<string> _bidirectional = [];
    private readonly HashSet<string> _restricted = [];

    public static HeaderField ContentType { get; } = new("content-type", "application/grpc");

    public ReadOnlyMemory<byte> ResponseHead { get; } = HeaderEncoder.EncodeResponse(ContentType);

    /// <summary>The status for every unknown method; null to report it as unimplemented.</summary>
    public GrpcStatus? Otherwise { get; set; }

    /// <summary>Ends a call with additional trailers. The status that its method returns afterwards is ignored.</summary>
    public static void End(Http2Stream stream, GrpcStatus status, params ReadOnlySpan<HeaderField> trailers)
    {
        // Escape and truncate the message, because it may echo the caller's input.
        string message = GrpcStatus.Escape(status.Message);
        if (message.Length > MessageMax) message = message[..MessageMax];
        stream.End(HeaderEncoder.Encode(
        [
            new HeaderField(GrpcStatus.CodeTrailer, ((int)status.Code).ToString(CultureInfo.InvariantCulture)),
            new HeaderField(GrpcStatus.MessageTrailer, message), .. trailers,
        ]));
    }

    /// <summary>Sends one reply. A caller that has disconnected does not receive it.</summary>
    public static async ValueTask<GrpcStatus> ReplyAsync<T>(Http2Stream stream, T reply, ProtobufParts.PartWriter<T> write)
    {
        await stream.WriteAsync(GrpcFrame.Encode(new ProtobufWriter(), reply, write));
        return GrpcStatus.Ok;
    }

    /// <summary>Registers a method that receives its request message encoded.</summary>
    public GrpcRouter Add(string path, Func<Http2Stream, ReadOnlyMemory<byte>, ValueTask<GrpcStatus>> handler)
    {
        _methods.Add(path, handler);
        return this;
    }

    public GrpcRouter Add<T>(string path, ProtobufParts.PartReader<T> read, Func<Http2Stream, T, ValueTask<GrpcStatus>> handler) =>
        Add(path, (stream, message) =>
        {
            var reader = new ProtobufReader(message.Span);
            T request = read(ref reader);
            return reader.Failed ? new(GrpcStatus.Undecodable) : handler(stream, request);
        });

    /// <summary>Registers a method that reads any number of requests with <see cref="Http2Stream.TakeBody"/>.</summary>
    public void AddBidirectional(string path, Func<Http2Stream, ValueTask<GrpcStatus>> handler)
    {
        Add(path, (stream, _) => handler(stream));
        _bidirectional.Add(path);
    }

    /// <summary>Returns a router with the same methods, to which others can be added.</summary>
    public GrpcRouter Copy()
    {
        var copy = new GrpcRouter(streams, metrics, logger);
        foreach (var (path, handler) in _methods) copy.Add(path, handler);
        copy._bidirectional.UnionWith(_bidirectional);
        copy._restricted.UnionWith(_restricted);
        return copy;
    }

    /// <summary>Marks a method that signs certificates or serves xDS, for <see cref="DenyRestricted"/>.</summary>
    public void Restrict(string path) => _restricted.Add(path);

    /// <summary>Returns a copy whose restricted methods only return the status.</summary>
    public GrpcRouter DenyRestricted(GrpcStatus status)
    {
        GrpcRouter copy = Copy();
        foreach (string path in _restricted) copy._methods[path] = (_, _) => new(status);
        return copy;
    }

    public bool IsBidirectional(string path) => _bidirectional.Contains(path);

    public bool RetainsHeader(string name) =>
        name is TokenHeader or MinIndexHeader or MaxWaitHeader or AllowStaleHeader or ConsistentHeader;

    public bool IsEnough(ReadOnlySpan<byte> body) => GrpcFrame.Peek(body, RequestBytesMax, out _) != GrpcFrameStatus.Incomplete;

    public async Task HandleAsync(Http2Stream stream)
    {
        metrics.IncrCounter("grpc.server.request.count");
        streams.Opened();
        GrpcStatus status;
        try
        {
            status = await DispatchAsync(stream);
        }
        catch (Exception exception) when (CloseReason.IsLoss(exception))
        {
            status = new GrpcStatus(GrpcCode.Unavailable, exception.Message);
        }
        catch (Exception exception)
        {
            GrpcLog.Failed(logger, exception);
            status = new GrpcStatus(GrpcCode.Internal, exception.Message);
        }

        End(stream, status);
        streams.Closed();
    }

    private ValueTask<GrpcStatus> DispatchAsync(Http2Stream stream)
    {
        if (!_methods.TryGetValue(stream.Path, out var handler))
            return new(Otherwise ?? new GrpcStatus(GrpcCode.Unimplemented, DescribeUnknown(stream.Path)));
        if (IsBidirectional(stream.Path)) return handler(stream, default);
        GrpcFrameStatus status = GrpcFrame.Peek(stream.Body.Span, RequestBytesMax, out uint length);
        return status == GrpcFrameStatus.Message
            ? handler(stream, stream.Body.Slice(GrpcFrame.HeaderBytes, (int)length))
            : new(GrpcFrame.GetError(status, length, RequestBytesMax) ?? new GrpcStatus(GrpcCode.Internal, "unexpected EOF"));
    }

    private string DescribeUnknown(string path)
    {
        int end = path.LastIndexOf('/');
        if (end <= 0) return $"malformed method name: \"{path}\"";
        (string service, string method) = (path[1..end], path[(end + 1)..]);
        return _methods.Keys.Any(known => known.StartsWith($"/{service}/", StringComparison.Ordinal))
            ? $"unknown method {method} for service {service}" : $"unknown service {service}";
    }
}
