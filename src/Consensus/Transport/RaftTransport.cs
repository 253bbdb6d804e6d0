using System.Collections.Concurrent;
using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Node;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Consensus.Transport;

/// <summary>
/// Raft over TCP, compatible with Consul servers. Sends requests on outgoing connections and replies on incoming connections. Create it
/// before the node that uses it, and dispose it after the node. Thread safe.
/// </summary>
public sealed class RaftTransport : IRaftTransport, IAsyncDisposable
{
    private readonly RaftTransportSettings _settings;
    private readonly PeerDialer _dialer;
    private readonly ConcurrentDictionary<string, PeerLink> _links = new();
    private readonly ConcurrentDictionary<RaftConnection, bool> _serving = new();
    private readonly TaskCompletionSource<IRaftInbox?> _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Sweep _sweep;
    private volatile bool _stopping;

    public RaftTransport(RaftTransportSettings settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        _settings = settings;
        _dialer = new PeerDialer(settings);
        _sweep = new Sweep(this);
    }

    /// <summary>
    /// Serves an incoming Raft connection on the <see cref="RaftThread"/> until it ends. A connection that arrives before the node has
    /// started waits for the node, but no longer than the peer waits for a reply. The caller closes the connection afterwards.
    /// </summary>
    /// <param name="stopping">Ends the wait for the node.</param>
    public async Task ServeAsync(TcpConnection connection, CancellationToken stopping = default)
    {
        ArgumentNullException.ThrowIfNull(connection);
        Log.RaftConnectionAccepted(_settings.Logger, connection.RemoteEndPoint);
        if (_settings.IsStartPostponed()) return;
        Task started = _started.Task.WaitAsync(_settings.Timeout, _settings.Timers.Time, stopping);
        await started.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!started.IsCompletedSuccessfully || await _started.Task.ConfigureAwait(false) is not { } inbox) return;
        await RaftThread.Poller.EnterAsync();
        connection.UsePoller(RaftThread.Poller);
        RaftConnection serving = new(connection, inbox, _settings);
        _serving.TryAdd(serving, true);
        if (_stopping) serving.Abort(CloseReason.Shutdown);
        try
        {
            await serving.ServeAsync().ConfigureAwait(false);
        }
        finally
        {
            _serving.TryRemove(serving, out _);
        }
    }

    /// <summary>Closes all connections. Outstanding requests fail.</summary>
    public ValueTask DisposeAsync()
    {
        if (_stopping) return ValueTask.CompletedTask;
        _stopping = true;
        _started.TrySetResult(null);
        _settings.Timers.Cancel(_sweep);
        _dialer.Dispose();
        foreach (RaftConnection serving in _serving.Keys) serving.Abort(CloseReason.Shutdown);
        foreach (PeerLink link in _links.Values) link.CloseIdle(long.MaxValue);
        return ValueTask.CompletedTask;
    }

    void IRaftTransport.Start(IRaftInbox inbox)
    {
        _started.TrySetResult(inbox);
        _settings.Timers.Schedule(_sweep, _settings.IdleLimit);
    }

    void IRaftTransport.Send(PeerRequest request)
    {
        if (!_links.TryGetValue(request.Peer.Id, out PeerLink? link)) link = AddLink(request.Peer.Id);
        link.Send(request.Peer, request.Request);
    }

    private PeerLink AddLink(string peerId)
    {
        IRaftInbox inbox = _started.Task.Result ?? throw new InvalidOperationException("The transport was stopped before its node.");
        return _links.GetOrAdd(peerId, new PeerLink(peerId, _settings, _dialer, inbox));
    }

    /// <summary>Periodically closes idle connections.</summary>
    private sealed class Sweep(RaftTransport transport) : TimerEntry
    {
        protected override void OnTimer()
        {
            long ticks = transport._settings.Timers.Time.GetTickCount() - (long)transport._settings.IdleLimit.TotalMilliseconds;
            foreach (PeerLink link in transport._links.Values) link.CloseIdle(ticks);
            if (!transport._stopping) transport._settings.Timers.Schedule(this, transport._settings.IdleLimit);
        }
    }
}
