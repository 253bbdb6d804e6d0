using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Node;

namespace Consul.Fast.Consensus.Transport;

/// <summary>
/// The connections to one peer. Each kind of request has separate connections, so that heartbeats never wait behind entries and entries
/// never wait behind a snapshot.
/// </summary>
internal sealed class PeerLink
{
    private readonly string _peerId;
    private readonly RaftTransportSettings _settings;
    private readonly PeerDialer _dialer;
    private readonly IRaftInbox _inbox;
    private readonly PeerReports _reports;
    private readonly IdleConnections _idle = new();
    private readonly PeerCalls _calls;
    private readonly SnapshotSender _snapshots;
    private readonly AppendPipeline _pipeline;
    private DialAddress _address = new("", "");

    public PeerLink(string peerId, RaftTransportSettings settings, PeerDialer dialer, IRaftInbox inbox)
    {
        _peerId = peerId;
        _settings = settings;
        _dialer = dialer;
        _inbox = inbox;
        _reports = new PeerReports(peerId, settings.Logger, settings.Metrics, settings.Timers.Time);
        _calls = new PeerCalls(dialer, _idle, settings.Timeout, settings.Timers.Time);
        _snapshots = new SnapshotSender(settings, dialer);
        _pipeline = new AppendPipeline(peerId, settings, dialer, inbox, _reports);
    }

    /// <summary>Queues a request. Called by the Raft loop, so it does no slow work.</summary>
    public void Send(RaftServer server, RaftRequest request)
    {
        string address = _settings.GetAddress(_peerId) ?? server.Address;
        if (address != _address.Text) Move(address);
        if (request is AppendRequest { Heartbeat: false } append) _pipeline.Enqueue(append, _address);
        // Reads wait for heartbeats, and waking a thread costs more than sending the heartbeat.
        else if (request is AppendRequest) RaftThread.Schedule(new Call(this, request, _address));
        else RaftThread.Post(new Call(this, request, _address));
    }

    /// <summary>Closes the connections that have been idle since <paramref name="ticks"/>.</summary>
    public void CloseIdle(long ticks)
    {
        _pipeline.CloseIfIdle(ticks);
        Close(_idle.RemoveAll(connection => connection.IsBroken || connection.IdleSince <= ticks));
    }

    /// <summary>Switches to a new address. Dials to the old address are cancelled; RPCs on open connections run to completion.</summary>
    private void Move(string address)
    {
        _address.Leave();
        _address = new DialAddress(_peerId, address);
        _reports.Address = address;
        _calls.Forget();
        _pipeline.Leave(address);
        Close(_idle.RemoveAll(connection => connection.Address != address));
    }

    private void Close(List<PeerConnection> connections)
    {
        foreach (PeerConnection connection in connections)
        {
            ThreadPool.UnsafeQueueUserWorkItem(
                static close => _ = close.Dialer.CloseAsync(close.Connection).AsTask(),
                (Dialer: _dialer, Connection: connection),
                preferLocal: false);
        }
    }

    private async Task RunAsync(RaftRequest request, DialAddress address)
    {
        long begun = _settings.Timers.Time.GetTimestamp();
        CallResult result;
        try
        {
            result = request is InstallSnapshotRequest snapshot
                ? await _snapshots.RunAsync(snapshot, address).ConfigureAwait(false)
                : await _calls.RunAsync(request, address).ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            // The core needs a result for every request, even after an unexpected exception.
            _reports.ReportException(exception);
            result = CallResult.Failed(exception.Message);
        }

        if (result.Response is { } response)
        {
            _reports.RecordReply(request, begun);
            _inbox.OnResponse(_peerId, address.Text, request, response);
            return;
        }

        _reports.Failed(request, result.Error);
        _inbox.OnFailed(_peerId, request);
    }

    private sealed class Call(PeerLink link, RaftRequest request, DialAddress address) : IThreadPoolWorkItem
    {
        public void Execute() => _ = link.RunAsync(request, address);
    }
}
