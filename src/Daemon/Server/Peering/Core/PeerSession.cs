using System.Buffers;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Server.Peering.Wire;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Peering.Core;

internal enum PeerEndReason
{
    /// <summary>The stream broke, or one side violated the protocol.</summary>
    Failed,

    /// <summary>The local record is being deleted or no longer exists.</summary>
    Deleted,

    /// <summary>The peer has deleted its record.</summary>
    Terminated,

    /// <summary>A new token has replaced the stream's secret.</summary>
    Replaced,

    LeadershipLost,
}

/// <param name="Status">What an acceptor ends the call with.</param>
internal sealed record PeerSessionEnd(PeerEndReason Reason, GrpcStatus Status);

/// <summary>
/// The protocol of one stream between two leaders, in either role, from the point where the acceptor has admitted it. Receiving, importing,
/// sending and heartbeats are independent: a peer that does not read never stops this side from reading.
/// </summary>
internal sealed class PeerSession
{
    public static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(15);
    public static readonly TimeSpan HeartbeatTimeout = TimeSpan.FromSeconds(120);

    /// <summary>The largest resources that Consul's dialer and acceptor receive, less the rest of a message.</summary>
    public const int DialerContentMax = (8 << 20) - HeadBytes, AcceptorContentMax = (50 << 20) - HeadBytes;

    /// <summary>Enough for the fields of a response that precede its content.</summary>
    private const int HeadBytes = 2048;

    /// <summary>Unsent replies beyond this size are dropped, oldest first. The peer does not wait for them.</summary>
    private const int ReplyBytesMax = 4 << 20;

    /// <summary>An output ends with the message that takes it beyond this size.</summary>
    private const int OutputBytes = 64 * 1024;

    private readonly PeerSessionOptions _options;
    private readonly GrpcMessageBuffer _input;
    private readonly RateBudget _readRate;
    private readonly PeerOutbox _outbox;
    private readonly PeerExporter _exporter;
    private readonly Queue<PeerMessage> _control = [];
    private readonly Queue<byte[]> _replies = [];
    private readonly ProtobufWriter _replyWriter = new();
    private int _replyBytes;
    private TimeSpan _nextHeartbeat;

    /// <summary>When the heartbeat timeout started. It restarts while this side is not reading.</summary>
    private TimeSpan _heardAt;

    /// <param name="input">Holds the bytes that followed Open; null for a dialer.</param>
    public PeerSession(PeerSessionOptions options, GrpcMessageBuffer? input, TimeSpan now)
    {
        (_options, _heardAt, _nextHeartbeat) = (options, now, now + HeartbeatInterval);
        _input = input ?? new GrpcMessageBuffer(maxBytes: 0);

        // A decoded service is at least twice as large as its message.
        _input.MaxBytes = (int)Math.Min(options.Limits.MaxMessageSize, options.Memory.ServiceLimit / 2);
        _readRate = new RateBudget(options.Limits.MaxMessageSize, burst: TimeSpan.FromSeconds(2));
        ClusterPeering peering = options.Peering;
        _outbox = new PeerOutbox(peering.IsDialer ? AcceptorContentMax : DialerContentMax);
        _exporter = new PeerExporter(options, _outbox);
        Importer = new PeerImporter(options, QueueReply);
        var local = new PeeringRemote(Partition: "", options.Datacenter, options.Locality);
        if (peering.IsDialer) _control.Enqueue(new PeerMessage.Open(peering.PeerId, options.Secret, local));
        PeerResourceType[] types = [PeerResourceType.Service, PeerResourceType.List, PeerResourceType.Bundle];
        foreach (PeerResourceType type in peering.IsDialer ? [.. types, PeerResourceType.Addresses] : types)
            _control.Enqueue(new PeerMessage.Request(PeerResourceKey.GetUrl(type), PeerId: peering.IsDialer ? peering.PeerId : ""));
    }

    public PeerImporter Importer { get; }

    /// <summary>Set once the stream is over. The remaining output must still be sent.</summary>
    public PeerSessionEnd? End { get; private set; }

    /// <summary>Whether <see cref="Observe"/> must be called although the state has not changed.</summary>
    public bool NeedsState { get; private set; } = true;

    public IReadOnlyList<string> ExportedServices => _exporter.Names;

    public IReadOnlyList<string> ExportProblems => _outbox.Problems.All;

    public TimeSpan? LastHeartbeat { get; private set; }

    public TimeSpan? LastReceive { get; private set; }

    public TimeSpan? LastSend { get; private set; }

    /// <summary>Adds the watches for everything that <see cref="Observe"/> reads.</summary>
    public static void Watch(ClusterState state, string peeringId, WatchSet watches)
    {
        ClusterState.WatchCatalogDelta(watches);
        _ = state.PeeringById(peeringId, watches);
        _ = state.PeeringSecrets(peeringId, watches);
        _ = state.CaRoots(watches);
        _ = state.CaConfiguration(watches);
    }

    /// <summary>Returns whether more input may be read. Only the import queue and the rate of input delay it, never the output.</summary>
    public bool CanReceive(TimeSpan now) => End is null && !Importer.IsFull && now >= _readRate.AvailableAt;

    /// <summary>Returns when the session next has work without another input.</summary>
    /// <param name="canSend">Whether the last output has been written.</param>
    public TimeSpan GetDeadline(TimeSpan now, bool canSend)
    {
        TimeSpan deadline = Min(Min(_heardAt + HeartbeatTimeout, now + HeartbeatInterval), Importer.NextRoundAt);
        if (_readRate.AvailableAt > now) deadline = Min(deadline, _readRate.AvailableAt);
        return canSend ? Min(deadline, _nextHeartbeat) : deadline;

        static TimeSpan Min(TimeSpan left, TimeSpan right) => left < right ? left : right;
    }

    /// <summary>Ends the stream if the peer has stopped sending heartbeats or reading, or must send its resources again.</summary>
    public void CheckProgress(TimeSpan now)
    {
        if (Importer.IsFull) _heardAt = now;
        if (now - _heardAt >= HeartbeatTimeout) Fail(GrpcCode.Unknown, "heartbeat timeout");
        else if (now - _nextHeartbeat >= HeartbeatTimeout) Fail(GrpcCode.Unknown, "the peer has stopped reading the stream");
        else if (Importer.NeedsNewStream) Fail(GrpcCode.Unavailable, "the importer needs a new stream for the resources that it rejected");
    }

    /// <summary>Ends the session for a reason that only the driver knows. The first reason wins.</summary>
    public void Stop(PeerEndReason reason, GrpcStatus status) => End ??= new PeerSessionEnd(reason, status);

    public void Observe(ClusterState state)
    {
        NeedsState = false;
        if (End is not null) return;
        string id = _options.Peering.Id;
        ClusterPeering? peering = state.PeeringById(id, watches: null).Value;
        if (peering is { State: PeeringState.Deleting })
        {
            _control.Enqueue(new PeerMessage.Terminated());
            Stop(PeerEndReason.Deleted, GrpcStatus.Ok);
        }
        else if (peering is not { IsActive: true })
        {
            Stop(PeerEndReason.Deleted, PeerAdmission.DescribeDeleted(id));
        }
        else if (state.PeeringSecrets(id, watches: null)?.Active != _options.Secret)
        {
            Stop(PeerEndReason.Replaced, new GrpcStatus(GrpcCode.Aborted, "the stream secret has been replaced"));
        }
        else
        {
            _exporter.Observe(state);
        }
    }

    /// <param name="chunk">The next bytes of the stream. Must not change afterwards.</param>
    public void Receive(ReadOnlyMemory<byte> chunk, TimeSpan now)
    {
        _readRate.Spend(chunk.Length, now);
        _input.Append(chunk);
        while (End is null)
        {
            if (_input.TryTake(out ReadOnlySpan<byte> bytes, out GrpcStatus? invalid))
            {
                LastReceive = now;
                Handle(PeerMessageCodec.Read(bytes), now);
            }
            else if (invalid is not { Code: GrpcCode.ResourceExhausted } tooLarge)
            {
                if (invalid is { } status) Stop(PeerEndReason.Failed, status);
                return;
            }
            else if (!_input.TryDiscard(HeadBytes, out ReadOnlySpan<byte> head))
            {
                return;
            }
            else if (PeerMessageCodec.ReadTruncatedResponse(head) is { } response)
            {
                Importer.Reject(response, _input.MaxBytes < _options.Limits.MaxMessageSize
                    ? _options.Memory.DescribeServiceLimit() : $"{tooLarge.Message}; see {PeeringLimits.MessageSizeKey}");
            }
            else
            {
                Stop(PeerEndReason.Failed, tooLarge);
            }
        }
    }

    /// <summary>Returns the next bytes to send, if there are any. Call only once the last output has been written.</summary>
    public ReadOnlyMemory<byte> TakeOutput(TimeSpan now)
    {
        if (End is null && now >= _nextHeartbeat)
        {
            _control.Enqueue(new PeerMessage.Heartbeat());
            _nextHeartbeat = now + HeartbeatInterval;
        }

        var output = new ArrayBufferWriter<byte>();
        while (_control.TryDequeue(out PeerMessage? message)) output.Write(GrpcFrame.Encode(_replyWriter, message, PeerMessageCodec.Write));
        // Replies take at most half of an output, so that neither direction starves the other.
        while (End is null && output.WrittenCount < OutputBytes / 2 && _replies.Count > 0) output.Write(TakeReply());
        ProtobufWriter? writer = null;
        while (End is null && output.WrittenCount < OutputBytes && _outbox.Take() is { } response)
            output.Write(GrpcFrame.Encode<PeerMessage>(writer ??= new ProtobufWriter(), response, PeerMessageCodec.Write));
        if (output.WrittenCount > 0) LastSend = now;
        return output.WrittenMemory;
    }

    private void Handle(PeerMessage? message, TimeSpan now)
    {
        switch (message)
        {
            case null: Stop(PeerEndReason.Failed, GrpcStatus.Undecodable); break;
            case PeerMessage.Request request: HandleRequest(request); break;
            case PeerMessage.Response response: Importer.Receive(response); break;
            case PeerMessage.Terminated: Stop(PeerEndReason.Terminated, GrpcStatus.Ok); break;
            case PeerMessage.Heartbeat: (_heardAt, LastHeartbeat) = (now, now); break;
        }
    }

    private void HandleRequest(PeerMessage.Request request)
    {
        PeerResourceType type = PeerResourceKey.ParseType(request.Url);
        // The subscription to services also starts the list.
        bool isSent = _exporter.IsSubscribed(type) || (type == PeerResourceType.List && _exporter.IsSubscribed(PeerResourceType.Service));
        if (type == PeerResourceType.Unknown)
            Fail(GrpcCode.InvalidArgument, "subscription request to unknown resource URL: " + PeerProblems.Shorten(request.Url));
        else if (isSent) _outbox.Settle(request);
        else if (request.Nonce.Length > 0)
            Fail(GrpcCode.InvalidArgument, "initial subscription requests for a resource type must not contain a nonce");
        else if (request.Error is not null)
            Fail(GrpcCode.InvalidArgument, "initial subscription requests for a resource type must not contain an error");
        else Subscribe(type);
    }

    private void Subscribe(PeerResourceType type)
    {
        _exporter.Subscribe(type);
        NeedsState = true;
    }

    private void QueueReply(PeerMessage.Request reply)
    {
        byte[] frame = GrpcFrame.Encode<PeerMessage>(_replyWriter, reply, PeerMessageCodec.Write);
        _replies.Enqueue(frame);
        for (_replyBytes += frame.Length; _replyBytes > ReplyBytesMax;) TakeReply();
    }

    private byte[] TakeReply()
    {
        byte[] frame = _replies.Dequeue();
        _replyBytes -= frame.Length;
        return frame;
    }

    private void Fail(GrpcCode code, string message) => Stop(PeerEndReason.Failed, new GrpcStatus(code, message));
}
