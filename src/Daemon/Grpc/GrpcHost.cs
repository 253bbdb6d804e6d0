using System.Buffers;
using System.IO.Pipelines;
using Consul.Fast.Daemon.Audit;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Net.Http2;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Grpc;

/// <summary>Serves and counts an agent's gRPC connections, on the public ports and on a server's RPC port. Thread safe.</summary>
internal sealed class GrpcHost(AgentConfig config, TimerWheel timers, IMetrics metrics, ILogger logger)
{
    private readonly OpenCount _connections = new(metrics, "grpc.server.connections", "grpc.server.connection.count");
    private readonly OpenCount _streams = new(metrics, "grpc.server.streams", "grpc.server.stream.count");

    /// <summary>The methods that a server offers on the public ports, even where it does not serve xDS.</summary>
    public GrpcRouter Public => field ??= CreateRouter();

    public GrpcRouter CreateRouter() => new(_streams, metrics, logger);

    /// <summary>Serves a connection until it closes.</summary>
    /// <param name="rejectsSubscribers">Whether to close the connections of Consul.Fast agents, because streaming is disabled.</param>
    /// <param name="isBulk">Whether the connection regularly carries large replies, so that throughput matters more than memory.</param>
    public async Task ServeAsync(
        TcpConnection connection, GrpcRouter methods, int streamsMax, bool rejectsSubscribers = false, bool isBulk = false,
        Http2KeepAlive? keepAlive = null)
    {
        Greeting greeting = await TakePrefaceAsync(connection.Input, rejectsSubscribers);
        if (greeting == Greeting.Invalid) GrpcLog.NoHttp2(logger, connection.RemoteEndPoint);
        else if (greeting == Greeting.Subscriber) GrpcLog.Disabled(logger, connection.RemoteEndPoint);
        if (greeting != Greeting.Accepted) return;
        _connections.Opened();
        IHttp2Service service = config.Audit is not null ? AuditOrigin.Track(methods, connection.RemoteEndPoint) : methods;
        using var served = new Http2Connection(connection.Stream, connection.Input, service, timers)
        {
            StreamsMax = streamsMax,
            KeepAlive = keepAlive ?? Http2KeepAlive.Default,
            RemoteEndPoint = connection.RemoteEndPoint,
            WritesSmallBlocks = !isBulk && connection.Tls is not null,
        };
        string? error = await served.RunAsync();
        _connections.Closed();
        if (error is not null) GrpcLog.BadPeer(logger, connection.RemoteEndPoint, error);
    }

    /// <summary>Consumes the HTTP/2 connection preface, which must arrive in time.</summary>
    private async Task<Greeting> TakePrefaceAsync(PipeReader input, bool rejectsSubscribers)
    {
        TimeSpan timeout = config.Limits.RpcHandshakeTimeout;
        using var deadline = new CancellationTokenSource(timeout > TimeSpan.Zero ? timeout : Timeout.InfiniteTimeSpan, timers.Time);
        try
        {
            while (true)
            {
                ReadResult read = await input.ReadAsync(deadline.Token);
                Greeting greeting = Classify(read.Buffer, rejectsSubscribers);
                if (greeting == Greeting.Accepted) input.AdvanceTo(read.Buffer.GetPosition(Http2Connection.Preface.Length));
                else input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                if (greeting != Greeting.Incomplete) return greeting;
                if (read.IsCompleted) return Greeting.Invalid;
            }
        }
        catch (OperationCanceledException)
        {
            return Greeting.Invalid;
        }
    }

    /// <summary>
    /// Without streaming, two kinds of agents need opposite treatment. Consul.Fast agents connect only to subscribe, and fall back to
    /// blocking queries only if the connection closes before any data. Newer Consul agents need the other methods, and send no request
    /// until the server has sent its settings. The first setting tells them apart: only .NET's client disables server push.
    /// </summary>
    private static Greeting Classify(ReadOnlySequence<byte> bytes, bool rejectsSubscribers)
    {
        const int FrameHeaderBytes = 9, SettingIdBytes = 2, EnablePush = 2;
        if (!IsBeginning(bytes)) return Greeting.Invalid;
        if (bytes.Length < Http2Connection.Preface.Length) return Greeting.Incomplete;
        if (!rejectsSubscribers) return Greeting.Accepted;
        ReadOnlySequence<byte> frame = bytes.Slice(Http2Connection.Preface.Length);
        return frame.Slice(0, Math.Min(frame.Length, FrameHeaderBytes + SettingIdBytes)).ToArray() switch
        {
            [0, 0, 0, ..] => Greeting.Accepted,
            { Length: < FrameHeaderBytes + SettingIdBytes } => Greeting.Incomplete,
            [.., 0, EnablePush] => Greeting.Subscriber,
            _ => Greeting.Accepted,
        };
    }

    private static bool IsBeginning(ReadOnlySequence<byte> bytes)
    {
        int length = (int)Math.Min(bytes.Length, Http2Connection.Preface.Length);
        return bytes.Slice(0, length).ToArray().AsSpan().SequenceEqual(Http2Connection.Preface[..length]);
    }

    private enum Greeting
    {
        Incomplete,
        Invalid,
        Subscriber,
        Accepted,
    }
}
