using System.Net;
using Consul.Fast.Gossip.Core;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Transport;
using Consul.Fast.Gossip.Wire;
using Consul.Fast.Gossip.Wire.Security;
using Consul.Fast.Gossip.Wire.Streams;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Gossip.Node;

// TCP streams. Their I/O runs on the thread pool; their messages are processed on the loop.
internal sealed partial class NodeLoop
{
    private const int PushPullsMax = 128;
    private int _pushPulls;
    private OutgoingStream? _merging;
    private IPEndPoint? _mergingFrom;

    /// <summary>The lists for decoding a push/pull request; null while a request uses them.</summary>
    private DecodeScratch? _spareScratch;

    /// <summary>Reads a stream's single request and replies to it. Connection errors propagate to the caller.</summary>
    public async Task ServeStreamAsync(TcpConnection connection)
    {
        _options.Metrics.IncrCounter("memberlist.tcp.accept");
        using var limit = new TimeoutSource(_options.Swim.StreamTimeout, _time, _stop.Token);
        using GossipCipher? cipher = NewCipher();
        using StreamMessageReader reader = new(_wire, cipher, isReply: false);
        StreamStatus status = await StreamTransfer.ReadAsync(connection, reader, limit.Token);
        ReadOnlyMemory<byte> response = default;
        if (status == StreamStatus.Complete)
        {
            response = reader.Type == MessageType.PushPull
                ? await ServePushPullAsync(reader, connection.RemoteEndPoint) : await OnLoop(() => Serve(reader));
        }
        else
        {
            ReadOnlyMemory<byte> text = StreamErrors.GetText(status);
            if (status != StreamStatus.Nothing) Log.ReceiveFailed(_logger, StreamErrors.Describe(status), connection.RemoteEndPoint);
            if (!text.IsEmpty) response = await OnLoop(() => _streamWriter.Write(new ErrResp(text)).ToArray());
        }

        if (response.IsEmpty) return;
        limit.CancelAfter(_options.Swim.StreamTimeout);
        _options.Metrics.IncrCounter("memberlist.tcp.sent", response.Length);
        await connection.Stream.WriteAsync(response, limit.Token);
    }

    /// <summary>Returns whether the named node acks a TCP ping within the probe timeout. The ping changes no member's state.</summary>
    public async Task<bool> PingAsync(byte[] name, IPEndPoint address)
    {
        // The core's sequence numbers start at 1, so the core ignores this ack.
        const uint SeqNo = 0;
        byte[] request = await OnLoop(() => _streamWriter.Write(new Ping(SeqNo, name, default, default)).ToArray());
        return await RunStreamAsync(new OutgoingStream(
            Token: 0, Command: 0, StreamKind.Ping, address, IsJoin: false, request, SeqNo, _options.Swim.ProbeTimeout, IsPullOnly: false));
    }

    /// <returns>The reply, which is empty if the request is malformed or too many push/pulls are pending.</returns>
    private async Task<ReadOnlyMemory<byte>> ServePushPullAsync(StreamMessageReader reader, IPEndPoint from)
    {
        DecodeScratch scratch = Interlocked.Exchange(ref _spareScratch, null) ?? new DecodeScratch();
        try
        {
            if (Interlocked.Increment(ref _pushPulls) >= PushPullsMax) return default;
            if (!PushPullDecoder.TryDecode(reader.Message, scratch, out PushPullState state)) return default;
            return await await OnLoop(() => _stateEncoder.EncodeAsync(state.IsJoin, isReply: true, () => MergeRequest(state, from)));
        }
        finally
        {
            Interlocked.Decrement(ref _pushPulls);
            scratch.ReleasePushPull();
            Volatile.Write(ref _spareScratch, scratch);
        }
    }

    private byte[]? Serve(StreamMessageReader reader)
    {
        switch (reader.Type)
        {
            case MessageType.Ping when SwimDecoder.TryDecode(reader.Message, out Ping ping) && _core.IsMeant(ping):
                return _streamWriter.Write(new AckResp(ping.SeqNo, default)).ToArray();
            case MessageType.User when reader.UserMessage is { IsEmpty: false } message:
                DispatchUser(message);
                return null;
            default:
                return null;
        }
    }

    private void MergeRequest(in PushPullState state, IPEndPoint from)
    {
        _mergingFrom = from;
        _core.OnPushPullRequest(Now, state);
    }

    /// <summary>Runs an outgoing stream to completion and passes the result to the core. Never throws.</summary>
    /// <returns>Whether the stream succeeded.</returns>
    private async Task<bool> RunStreamAsync(OutgoingStream stream)
    {
        long start = _time.GetTimestamp();
        string? error;
        try
        {
            using var limit = new TimeoutSource(Timeout.InfiniteTimeSpan, _time, _stop.Token);
            // Only pings need a timeout here: the dialer applies the stream timeout itself, with its own error message.
            if (stream.Kind == StreamKind.Ping) limit.CancelAfter(stream.Timeout);
            error = stream.FailedNode is { } node && _options.ValidateReconnect is { } validate
                ? await validate(node, stream.Target, limit.Token) : null;
            if (error is null)
            {
                DialResult dial = await _dialer.DialPlainAsync(stream.Target, limit.Token);
                error = dial.Connection is { } connection ? await ExchangeAsync(stream, connection, limit) : dial.Error;
            }
        }
        catch (Exception exception)
        {
            // Catch internal errors too, because the core is waiting for the stream's result.
            if (!CloseReason.IsLoss(exception)) Log.LoopFailed(_logger, exception);
            error = CloseReason.FromException(exception).Text;
        }

        if (stream.Kind == StreamKind.PushPull)
            _options.Metrics.AddSample("memberlist.pushPullNode", _time.GetElapsedTime(start).TotalMilliseconds);
        if (error is null || _stopped) return error is null;
        Log.StreamFailed(_logger, stream.Target, error);
        if (stream.Kind == StreamKind.PushPull) _inbox.Add(new LoopCall<bool>(() => Fail(stream, error)));
        return false;
    }

    /// <returns>An error message, or null on success.</returns>
    private async Task<string?> ExchangeAsync(OutgoingStream stream, TcpConnection connection, TimeoutSource limit)
    {
        await using (connection)
        {
            string path = $"tcp {connection.LocalEndPoint}->{connection.RemoteEndPoint}";
            limit.CancelAfter(stream.Timeout);
            ReadOnlyMemory<byte> request =
                stream.Kind == StreamKind.Ping ? stream.Request : await await OnLoop(() => EncodePushPullAsync(stream));
            if (stream.Kind == StreamKind.PushPull) _options.Metrics.IncrCounter("memberlist.tcp.connect");
            _options.Metrics.IncrCounter("memberlist.tcp.sent", request.Length);
            using GossipCipher? cipher = NewCipher();
            using StreamMessageReader reader = new(_wire, cipher, isReply: true);
            string action = "write";
            StreamStatus status;
            try
            {
                await connection.Stream.WriteAsync(request, limit.Token);
                action = "read";
                status = await StreamTransfer.ReadAsync(connection, reader, limit.Token);
            }
            catch (OperationCanceledException) when (!_stop.IsCancellationRequested)
            {
                return $"{action} {path}: i/o timeout";
            }
            catch (Exception exception) when (CloseReason.IsLoss(exception) && !_stop.IsCancellationRequested)
            {
                return $"{action} {path}: {action}: {CloseReason.FromException(exception).Text}";
            }

            if (status == StreamStatus.Complete) return await OnLoop(() => Take(stream, reader));
            ReadOnlyMemory<byte> text = StreamErrors.GetText(status);
            if (!text.IsEmpty) return Text(text);
            return status is StreamStatus.Nothing ? "EOF" : $"received an invalid message ({status}) from={stream.Target}";
        }
    }

    private Task<ReadOnlyMemory<byte>> EncodePushPullAsync(OutgoingStream stream) => stream.IsPullOnly
        ? Task.FromResult<ReadOnlyMemory<byte>>(
            _streamWriter.Write(new PushPullState(stream.IsJoin, default, false, default), isReply: false).ToArray())
        : _stateEncoder.EncodeAsync(stream.IsJoin, isReply: false);

    /// <returns>An error message, or null on success.</returns>
    private string? Take(OutgoingStream stream, StreamMessageReader reader)
    {
        switch (reader.Type)
        {
            case MessageType.Err when SwimDecoder.TryDecode(reader.Message, out ErrResp rejection):
                return $"remote error: {Text(rejection.Error)}";
            case MessageType.AckResp when stream.Kind == StreamKind.Ping:
                if (!SwimDecoder.TryDecode(reader.Message, out AckResp ack)) return "malformed acknowledgement";
                if (ack.SeqNo != stream.SeqNo) return $"Sequence number from ack ({ack.SeqNo}) doesn't match ping ({stream.SeqNo})";
                _core.OnStreamPingAck(Now, ack.SeqNo);
                return null;
            case MessageType.PushPull when stream.Kind == StreamKind.PushPull:
                if (!PushPullDecoder.TryDecode(reader.Message, _scratch, out PushPullState state)) return "malformed state";
                _merging = stream;
                _mergingFrom = stream.Target;
                _core.OnPushPullReply(Now, stream.Token, state);
                _merging = null;
                _scratch.ReleasePushPull();
                return null;
            default:
                return $"received invalid msgType ({(int)reader.Type}), expected {Expected(stream.Kind)} from={stream.Target}";
        }
    }

    private bool Fail(OutgoingStream stream, string error)
    {
        NoteJoinFailure(stream, error);
        _core.OnPushPullFailed(Now, stream.Token);
        return true;
    }

    private void NoteJoinFailure(OutgoingStream stream, string error)
    {
        if (_joinFailures.TryGetValue(stream.Command, out List<JoinFailure>? failures)) failures.Add(new JoinFailure(stream.Target, error));
    }

    void IGossipOutput.MergeRejected(string reason)
    {
        Log.MergeRejected(_logger, reason, _mergingFrom);
        if (_merging is not null) NoteJoinFailure(_merging, reason);
    }

    private static string Expected(StreamKind kind) => kind == StreamKind.Ping
        ? $"ackRespMsg ({(int)MessageType.AckResp})"
        : $"pushPullMsg ({(int)MessageType.PushPull})";

    /// <param name="FailedNode">The member that a reconnect tries to reach; null for any other stream.</param>
    private sealed record OutgoingStream(
        long Token, long Command, StreamKind Kind, IPEndPoint Target, bool IsJoin, byte[] Request, uint SeqNo, TimeSpan Timeout,
        bool IsPullOnly, string? FailedNode = null);
}
