using System.Runtime.CompilerServices;
using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Node;
using Consul.Fast.Consensus.Wire;
using Consul.Fast.Net.Rpc;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Consensus.Transport;

/// <summary>
/// An incoming Raft connection. Reads requests and dispatches them in order without waiting for their replies, so that one disk write can
/// cover several requests. Replies are sent in request order.
/// </summary>
internal sealed class RaftConnection
{
    private readonly TcpConnection _connection;
    private readonly IRaftInbox _inbox;
    private readonly TimerWheel _timers;
    private readonly IRaftPeerPolicy _peers;
    private readonly ILogger _logger;
    private readonly RpcMessageReader _reader;
    private readonly ReplyQueue _replies = new();
    private readonly TaskCompletionSource _aborted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _readerIsLent;
    private string _served = "";
    private int _peerLevel;

    /// <summary>The server ID in the peer's greeting. Checked for every request, because this server may be added to Raft later.</summary>
    private string _addressee = "";

    /// <summary>True once the peer has sent this cluster's ID, or its address has passed the peer policy.</summary>
    private bool _isPeerAccepted;

    /// <summary>True once the peer has sent a cluster ID or a state level, which Consul never does.</summary>
    private bool _hasGreeted;
    private string? _loggedVersionError;

    public RaftConnection(TcpConnection connection, IRaftInbox inbox, RaftTransportSettings settings)
    {
        _connection = connection;
        _inbox = inbox;
        _timers = settings.Timers;
        _peers = settings.Peers;
        _logger = settings.Logger;
        _reader = new RpcMessageReader(connection.Input);
    }

    /// <summary>Serves until the peer closes the connection or sends a malformed request.</summary>
    public async Task ServeAsync()
    {
        Task writing = WriteRepliesAsync();
        try
        {
            if (await ReadRequestsAsync().ConfigureAwait(false) is { } error)
            {
                Log.UndecodableRequest(_logger, _connection.RemoteEndPoint, error);
                _replies.End();
            }
            else
            {
                // Peers never half-close a connection, so pending replies are not needed.
                _replies.Break();
            }
        }
        catch (Exception exception) when (CloseReason.IsLoss(exception))
        {
            // The peer disconnected or this server is shutting down, so replies cannot be delivered.
            Abort(CloseReason.FromException(exception));
        }
        finally
        {
            await writing.ConfigureAwait(false);
            if (!_readerIsLent) _reader.Close();
        }
    }

    /// <summary>Aborts the connection. May be called from any thread.</summary>
    public void Abort(CloseReason reason)
    {
        _connection.Abort(reason);
        _replies.Break();
        _aborted.TrySetResult();
    }

    /// <summary>Reads requests. Returns null at the end of the stream, otherwise the error in the last request.</summary>
    private async Task<string?> ReadRequestsAsync()
    {
        while (true)
        {
            (RpcReadStatus status, ReadOnlyMemory<byte> message) = await ReadValueAsync(maxBytes: 1).ConfigureAwait(false);
            if (status == RpcReadStatus.End) return null;
            if (status != RpcReadStatus.Message) return "no type";
            var rpc = (RaftRpc)message.Span[0];
            _reader.Release();
            if (rpc > RaftRpc.PreVote) return $"unknown rpc type {(byte)rpc}";
            (status, message) = await ReadValueAsync(RaftWire.BytesMax(rpc)).ConfigureAwait(false);
            if (status != RpcReadStatus.Message) return $"{rpc} is {status}";
            int bytes = message.Length;
            bool decoded = RequestDecoder.TryRead(rpc, message.Span, out WireRequest request);
            _reader.Release();
            if (!decoded) return $"{rpc} has unexpected fields";
            if (HasClusterChanged()) return "the cluster was recovered after this connection was opened";
            string? rejection = request.IsSupported ? CheckPeer(request.Request) : Greet(request);
            if (await _replies.ReserveAsync(bytes).ConfigureAwait(false) is not { } slot) return null;
            if (rpc == RaftRpc.InstallSnapshot)
            {
                if (!await ReceiveSnapshotAsync(request, slot, rejection).ConfigureAwait(false))
                    return "snapshot configuration is invalid";
            }
            else if (rejection is null)
            {
                _inbox.OnRequest(request.Request, slot);
            }
            else
            {
                _replies.Complete(slot, null, rejection);
            }
        }
    }

    /// <summary>
    /// Returns true if the local cluster ID has changed. The peer sends its cluster ID only when it connects, so it must then reconnect.
    /// </summary>
    private bool HasClusterChanged()
    {
        string own = _peers.Cluster;
        if (own == _served) return false;
        bool hadOther = _served.Length > 0;
        _served = own;
        return hadOther;
    }

    /// <summary>Returns null if the request may be passed to Raft, otherwise the error for the peer.</summary>
    private string? CheckPeer(RaftRequest request)
    {
        if (_peers.FenceReason is { } fenced) return fenced;
        if (RaftWire.CheckLevel(_peerLevel, _peers.RequiredLevel) is { } outdated) return outdated;
        if (_inbox.CheckAddressee(_addressee, isFromLeader: request is AppendRequest) is { } misaddressed) return misaddressed;
        if (RaftWire.GetSender(request) is not { } sender) return null;
        if (!_isPeerAccepted && _peers.CheckUnidentifiedPeer(sender) is { } foreign)
        {
            Log.ForeignPeer(_logger, _connection.RemoteEndPoint, foreign);
            return foreign;
        }

        _isPeerAccepted = true;
        if (_hasGreeted || _peers.CheckPeerVersion(sender) is not { } error) return null;
        if (error != _loggedVersionError) Log.PeerVersionRejected(_logger, _connection.RemoteEndPoint, error);
        return _loggedVersionError = error;
    }

    /// <summary>Returns the error for a request with an unsupported protocol version, which is how a peer sends its cluster ID.</summary>
    private string Greet(WireRequest greeting)
    {
        (string own, string? named) = (_peers.Cluster, greeting.Cluster);
        // A probe looks like a greeting without a level.
        _peerLevel = Math.Max(_peerLevel, greeting.Level);
        _hasGreeted |= greeting.Level > 0 || !string.IsNullOrEmpty(named);
        if (!string.IsNullOrEmpty(greeting.Addressee)) _addressee = greeting.Addressee;
        string reply = _inbox.CheckAddressee(_addressee, isFromLeader: false) ?? RaftWire.AcceptGreeting(_peers.Level, greeting.Level);
        if (string.IsNullOrEmpty(named) || own.Length == 0) return reply;
        _isPeerAccepted = named == own;
        if (_isPeerAccepted) return reply;
        string error = RaftWire.WrongCluster(named, own);
        Log.ForeignPeer(_logger, _connection.RemoteEndPoint, error);
        return error;
    }

    /// <summary>Receives a snapshot. The whole state is consumed before the reply is sent, even if the snapshot is rejected.</summary>
    /// <returns>False if the request is invalid.</returns>
    private async Task<bool> ReceiveSnapshotAsync(WireRequest wire, ReplySlot slot, string? rejection)
    {
        var request = (InstallSnapshotRequest)wire.Request;
        using SnapshotStateStream state = new(_connection, _reader, _timers, wire.Size);
        (RaftResponse? Response, string? Error) reply;
        if (rejection is not null)
        {
            reply = (null, rejection);
        }
        else if (wire.SnapshotVersion > RaftWire.SnapshotVersion)
        {
            reply = (new InstallSnapshotResponse(_inbox.Term, Success: false), RaftWire.UnsupportedSnapshot(wire.SnapshotVersion));
        }
        else if (!wire.HasConfiguration)
        {
            // Terms only increase, so a stale request is rejected without inspecting its content.
            if (request.Term >= _inbox.Term) return false;
            reply = (new InstallSnapshotResponse(_inbox.Term, Success: false), null);
        }
        else
        {
            reply = await HandOnAsync(request, state).ConfigureAwait(false);
        }

        await state.SkipAsync().ConfigureAwait(false);
        _replies.Complete(slot, reply.Response, reply.Error);
        return true;
    }

    private async Task<(RaftResponse? Response, string? Error)> HandOnAsync(InstallSnapshotRequest request, SnapshotStateStream state)
    {
        SnapshotReply reply = new();
        _readerIsLent = true;
        _inbox.OnSnapshot(request, state, reply);
        // A node that is shutting down may never reply, and may still hold the stream.
        await Task.WhenAny(reply.Task, _aborted.Task).ConfigureAwait(false);
        if (!reply.Task.IsCompleted) throw new IOException("connection closed");
        _readerIsLent = false;
        return await reply.Task.ConfigureAwait(false);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<(RpcReadStatus Status, ReadOnlyMemory<byte> Message)> ReadValueAsync(long maxBytes)
    {
        RpcReadStatus status;
        ReadOnlyMemory<byte> message;
        while ((status = _reader.Read(maxBytes, out message)) == RpcReadStatus.NeedMore)
        {
            _reader.Accept(await _connection.Input.ReadAsync().ConfigureAwait(false));
        }

        return (status, message);
    }

    private async Task WriteRepliesAsync()
    {
        try
        {
            await _replies.WriteAsync(_connection.Output).ConfigureAwait(false);
        }
        catch (Exception exception) when (CloseReason.IsLoss(exception))
        {
            Abort(CloseReason.FromException(exception));
        }
    }
}
