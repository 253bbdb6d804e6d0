using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Consul.Fast.Consensus.Core;
using Consul.Fast.Consensus.Node;
using Consul.Fast.Consensus.Wire;
using Consul.Fast.Net;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Consensus.Transport;

/// <summary>
/// Pipelines AppendEntries requests to one peer on a dedicated connection, without waiting for earlier replies. Any error closes the
/// connection and fails all outstanding requests; the next request reconnects.
/// </summary>
internal sealed class AppendPipeline(
    string peerId, RaftTransportSettings settings, PeerDialer dialer, IRaftInbox inbox, PeerReports reports) : IThreadPoolWorkItem
{
    /// <summary>Number of buffered bytes that forces a flush even if more requests are queued.</summary>
    private const int GatherMax = 64 * 1024;

    private const string AddressChanged = "address changed";

    private readonly Lock _gate = new();
    private readonly Queue<AppendRequest> _queued = new();
    private readonly SentAppends _inflight = new(settings.Timeout, settings.Timers.Time);
    private readonly WakeSignal _wake = new();
    private readonly WorkQueue _logReads = new("raft-log-reader");
    private PeerConnection? _connection;
    private DialAddress _address = new("", "");
    private bool _running;
    private bool _closing;

    /// <summary>Queues a request. Does not block.</summary>
    public void Enqueue(AppendRequest request, DialAddress address)
    {
        lock (_gate)
        {
            _address = address;
            _queued.Enqueue(request);
            if (_running)
            {
                _wake.Set();
                return;
            }

            _running = true;
        }

        RaftThread.Post(this);
    }

    /// <summary>Closes the connection unless it is connected to this address.</summary>
    public void Leave(string address)
    {
        PeerConnection? connection;
        lock (_gate) connection = _connection;
        if (connection?.Address != address) connection?.Abort(new CloseReason(CloseKind.Local, AddressChanged));
    }

    /// <summary>Closes the connection if it has been idle since <paramref name="ticks"/>.</summary>
    public void CloseIfIdle(long ticks)
    {
        lock (_gate)
        {
            if (_connection is null || _inflight.Count > 0 || _queued.Count > 0 || _connection.IdleSince > ticks) return;
            _closing = true;
        }

        _wake.Set();
    }

    void IThreadPoolWorkItem.Execute() => _ = RunAsync();

    private async Task RunAsync()
    {
        string? error = await DialAndServeAsync().ConfigureAwait(false);
        List<AppendRequest> failed;
        bool again;
        lock (_gate)
        {
            // A clean close leaves nothing in flight; requests queued in the meantime start a new connection.
            again = error is null && _queued.Count > 0;
            failed = _inflight.TakeAll();
            if (error is not null) failed.AddRange(_queued);
            if (!again) _queued.Clear();
            _running = again;
        }

        if (error is not null) reports.AppendFailed(error);
        foreach (AppendRequest request in failed) inbox.OnFailed(peerId, request);
        if (again) RaftThread.Post(this);
    }

    /// <summary>Connects and sends requests. Returns null if the connection was closed as idle, otherwise the error.</summary>
    private async Task<string?> DialAndServeAsync()
    {
        PeerConnection? connection = null;
        try
        {
            DialAddress address;
            lock (_gate) address = _address;
            (connection, string error) = await dialer.DialAsync(address).ConfigureAwait(false);
            if (connection is null) return error;
            if (address.Left.IsCompleted) return AddressChanged;
            return await ServeAsync(connection).ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            reports.ReportException(exception);
            return exception.Message;
        }
        finally
        {
            lock (_gate) _connection = null;
            if (connection is not null) await dialer.CloseAsync(connection).ConfigureAwait(false);
        }
    }

    private async Task<string?> ServeAsync(PeerConnection connection)
    {
        lock (_gate)
        {
            connection.MarkIdle();
            _connection = connection;
            _closing = false;
        }

        Task reading = ReadRepliesAsync(connection);
        bool unused = false;
        try
        {
            unused = await WriteRequestsAsync(connection, new EntryLoader(settings.Log, settings.MaxLoadedBytes)).ConfigureAwait(false);
        }
        catch (Exception exception) when (CloseReason.IsLoss(exception))
        {
            connection.Abort(exception);
        }
        finally
        {
            connection.Abort(CloseReason.LocalClose);
            await reading.ConfigureAwait(false);
        }

        return unused ? null : connection.ReasonText;
    }

    /// <summary>Writes requests. Returns true if the connection is to be closed as idle, or false if it is broken.</summary>
    private async Task<bool> WriteRequestsAsync(PeerConnection connection, EntryLoader loader)
    {
        while (!connection.IsBroken)
        {
            if (TryNext() is { } request)
            {
                await WriteAsync(connection, loader, request).ConfigureAwait(false);
                continue;
            }

            if (connection.Output.UnflushedBytes > 0)
            {
                await FlushAsync(connection).ConfigureAwait(false);
                continue;
            }

            lock (_gate)
            {
                if (_closing && _queued.Count == 0 && _inflight.Count == 0) return true;
                _closing = false;
            }

            await _wake.WaitAsync().ConfigureAwait(false);
        }

        return false;
    }

    private AppendRequest? TryNext()
    {
        lock (_gate) return _inflight.Count < Peer.MaxInflight && _queued.TryDequeue(out AppendRequest? request) ? request : null;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask WriteAsync(PeerConnection connection, EntryLoader loader, AppendRequest request)
    {
        (IReadOnlyList<LogEntry>? entries, string error) = request.Entries is null
            ? await LoadFromDiskAsync(loader, request).ConfigureAwait(false) : Load(loader, request);
        // The level may have been raised since the connection was opened.
        if (RaftWire.CheckLevel(connection.PeerLevel, settings.Peers.RequiredLevel) is { } outdated)
        {
            connection.Abort(new CloseReason(CloseKind.Local, outdated));
            (entries, error) = (null, outdated);
        }

        if (entries is null)
        {
            reports.AppendFailed(error);
            inbox.OnFailed(peerId, request);
            return;
        }

        long bytes = 0;
        for (int i = 0; i < entries.Count; i++) bytes += entries[i].Data.Length;
        // Record the number of entries actually sent, because the reply covers only those.
        _inflight.Begin(entries.Count == request.Count ? request : request with { Count = entries.Count }, bytes);
        PipeWriter output = connection.Output;
        RequestEncoder.WriteAppendHead(output, entries.Count);
        for (int i = 0; i < entries.Count; i++)
        {
            if (entries[i].Data.Length > GatherMax) await WriteLargeAsync(connection, entries[i]).ConfigureAwait(false);
            else LogEntryCodec.Write(new(output), entries[i]);
            if (output.UnflushedBytes >= GatherMax) await FlushAsync(connection).ConfigureAwait(false);
        }

        RequestEncoder.WriteAppendTail(output, request);
        _inflight.Complete();
        reports.AppendSent(entries.Count);
    }

    private static (IReadOnlyList<LogEntry>? Entries, string Error) Load(EntryLoader loader, AppendRequest request) =>
        (loader.Load(request, out string error), error);

    private Task<(IReadOnlyList<LogEntry>? Entries, string Error)> LoadFromDiskAsync(EntryLoader loader, AppendRequest request) =>
        _logReads.RunAsync(() => Load(loader, request));

    /// <summary>Writes a large entry in pieces. Each piece has its own timeout, and at most one piece is buffered.</summary>
    private async ValueTask WriteLargeAsync(PeerConnection connection, LogEntry entry)
    {
        PipeWriter output = connection.Output;
        LogEntryCodec.WriteHead(new(output), entry);
        for (ReadOnlyMemory<byte> left = entry.Data; !left.IsEmpty;)
        {
            ReadOnlyMemory<byte> piece = left[..Math.Min(left.Length, GatherMax)];
            left = left[piece.Length..];
            output.Write(piece.Span);
            await FlushAsync(connection).ConfigureAwait(false);
        }

        LogEntryCodec.WriteTail(new(output), entry);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask FlushAsync(PeerConnection connection)
    {
        connection.LimitWrite(settings.Timeout);
        await connection.Output.FlushAsync().ConfigureAwait(false);
        connection.LimitWrite(null);
        _inflight.Await(connection);
    }

    private async Task ReadRepliesAsync(PeerConnection connection)
    {
        try
        {
            while (true)
            {
                PeerCallResult reply = await connection.ReadReplyAsync(RaftRpc.AppendEntries).ConfigureAwait(false);
                if (reply.Kind != PeerCallOutcome.Replied || TakeAcknowledged(connection) is not { } request)
                {
                    CloseReason reason = reply.Kind == PeerCallOutcome.NoByte
                        ? CloseReason.PeerClosed
                        : new CloseReason(CloseKind.Protocol, reply.Kind == PeerCallOutcome.Replied ? "unexpected reply" : reply.Error);
                    connection.Abort(reason);
                    break;
                }

                Deliver(connection.Address, request, reply);
            }
        }
        catch (Exception exception) when (CloseReason.IsLoss(exception))
        {
            connection.Abort(exception);
        }
        finally
        {
            _wake.Set();
        }
    }

    private AppendRequest? TakeAcknowledged(PeerConnection connection)
    {
        bool wasFull = _inflight.Count >= Peer.MaxInflight;
        connection.MarkIdle();
        if (_inflight.TakeAcknowledged(connection, out long sent) is not { } request) return null;
        if (wasFull) _wake.Set();
        reports.RecordAppendReply(sent);
        return request;
    }

    private void Deliver(string address, AppendRequest request, PeerCallResult reply)
    {
        CallResult result = CallResult.Create(reply);
        if (result.Response is { } response)
        {
            inbox.OnResponse(peerId, address, request, response);
            return;
        }

        reports.AppendFailed(result.Error);
        inbox.OnFailed(peerId, request);
    }
}
