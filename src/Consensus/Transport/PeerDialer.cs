using System.Collections.Concurrent;
using System.Net;
using Consul.Fast.Consensus.Node;
using Consul.Fast.Consensus.Wire;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Consensus.Transport;

/// <summary>Opens connections to peers and tracks them, so that they can all be closed together. Thread safe.</summary>
internal sealed class PeerDialer : IDisposable
{
    private readonly RaftTransportSettings _settings;
    private readonly ConcurrentDictionary<PeerConnection, bool> _open = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationToken _stop;

    public PeerDialer(RaftTransportSettings settings)
    {
        _settings = settings;
        _stop = _stopping.Token;
    }

    public bool IsStopping => _stop.IsCancellationRequested;

    /// <summary>Returns a new connection or an error. Cancelled when the peer's address changes.</summary>
    public async ValueTask<(PeerConnection? Connection, string Error)> DialAsync(DialAddress address)
    {
        if (!IPEndPoint.TryParse(address.Text, out IPEndPoint? endPoint)) return (null, $"dial tcp: no port in address {address.Text}");
        if (IsStopping) return (null, "transport shutdown");
        if (_settings.Peers.FenceReason is not null) return (null, "this server is fenced");
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stop);
        Task<DialResult> dialing = _settings.Dialer
            .DialOnAsync(RaftThread.Poller, endPoint, _settings.Datacenter, ProtocolMode.Raft, limit.Token).AsTask();
        if (await Task.WhenAny(dialing, address.Left).ConfigureAwait(false) != dialing) await limit.CancelAsync().ConfigureAwait(false);
        DialResult dialed = await dialing.ConfigureAwait(false);
        if (!dialed.Succeeded) return (null, dialed.Error);
        PeerConnection connection = new(dialed.Connection, address.Text, _settings.Timers);
        _open.TryAdd(connection, true);
        if (IsStopping) connection.Abort(CloseReason.Shutdown);
        bool hasGreeting = _settings.Peers.Cluster.Length > 0 || _settings.Peers.Level > 0;
        if (!hasGreeting || await GreetAsync(connection, address.PeerId).ConfigureAwait(false) is not { } rejection)
            return (connection, "");
        if (RaftWire.ReadExpectedCluster(rejection) is { } other) _settings.Peers.OnOtherCluster(other);
        await CloseAsync(connection).ConfigureAwait(false);
        return (null, rejection);
    }

    /// <summary>Sends the greeting. Returns null if both sides accept each other, otherwise the error.</summary>
    private async ValueTask<string?> GreetAsync(PeerConnection connection, string peerId)
    {
        connection.SetReplyTimeout(_settings.Timeout);
        try
        {
            RequestEncoder.WriteGreeting(connection.Output, peerId, _settings.Peers.Cluster, _settings.Peers.Level);
            await connection.Output.FlushAsync().ConfigureAwait(false);
            PeerCallResult reply = await connection.ReadReplyAsync(RaftRpc.RequestVote).ConfigureAwait(false);
            if (RaftWire.ReadAcceptedLevel(reply.Error) is not { } level) return reply.Error;
            connection.PeerLevel = level;
            return RaftWire.CheckLevel(level, _settings.Peers.RequiredLevel);
        }
        catch (Exception exception) when (CloseReason.IsLoss(exception))
        {
            connection.Abort(exception);
            return connection.ReasonText;
        }
        finally
        {
            connection.SetReplyTimeout(null);
        }
    }

    /// <summary>Closes a connection that is no longer used.</summary>
    public async ValueTask CloseAsync(PeerConnection connection)
    {
        _open.TryRemove(connection, out _);
        await connection.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Aborts all connections, including those in use. Each user notices the abort and closes its own connection.</summary>
    public void Dispose()
    {
        _stopping.Cancel();
        foreach (PeerConnection connection in _open.Keys) connection.Abort(CloseReason.Shutdown);
        _stopping.Dispose();
    }
}
