using System.Net;
using System.Net.Sockets;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Cluster.Tests;

/// <summary>One end of an in-memory TCP connection. Its buffers are unbounded, so a write never waits. Thread safe.</summary>
internal sealed class MemorySocket : SequentialStream, ITcpSocket
{
    private readonly MemoryHost _host;
    private readonly Link _outgoing;
    private readonly Queue<byte[]> _received = new();
    private MemorySocket _peer;
    private TaskCompletionSource? _changed;
    private long _written, _arrived;
    private int _offset;
    private bool _hasEnded;
    private bool _isSendShut;
    private SocketError _error;

    private MemorySocket(MemoryHost host, IPEndPoint local, IPEndPoint remote)
    {
        (_host, LocalEndPoint, RemoteEndPoint, _peer) = (host, local, remote, this);
        _outgoing = new Link(local.Address, remote.Address);
        host.Sockets.Add(this);
    }

    public INetwork Network => _host;

    public IPEndPoint LocalEndPoint { get; }

    public IPEndPoint RemoteEndPoint { get; }

    public Socket? Native => null;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    private Lock Gate => _host.Network.Gate;

    private bool IsClosed => _error == SocketError.OperationAborted;

    public static (MemorySocket Near, MemorySocket Far) CreatePair(MemoryHost host, IPEndPoint local, MemoryHost peer, IPEndPoint remote)
    {
        var near = new MemorySocket(host, local, remote);
        return (near, near._peer = new MemorySocket(peer, remote, local) { _peer = near });
    }

    public Stream OpenStream(bool forTls = false) => this;

    public ValueTask<int> ReceiveAsync(Memory<byte> buffer, SocketFlags flags) => ReadAsync(buffer, flags, CancellationToken.None);

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        ReadAsync(buffer, SocketFlags.None, cancellationToken);

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (cancellationToken.IsCancellationRequested) return ValueTask.FromCanceled(cancellationToken);
        if (buffer.IsEmpty) return default;
        lock (Gate)
        {
            if (_error != SocketError.Success || _isSendShut) return ValueTask.FromException(CreateException());
            _host.Network.CountSegment(LocalEndPoint, RemoteEndPoint, buffer.Length);
            _written += buffer.Length;
            foreach (byte[] segment in _host.Network.Split(_outgoing, buffer.ToArray()))
                _host.Network.Send(_outgoing, () => _peer.OnSegment(segment), segment.Length);
            return default;
        }
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public SendProgress GetSendProgress()
    {
        lock (Gate) return IsClosed ? default : new(_written, _host.Network.IsOnlyPaused(_outgoing) ? _written : _peer._arrived, HasUnsent: false);
    }

    public void Shutdown(SocketShutdown how)
    {
        lock (Gate)
        {
            if (how != SocketShutdown.Send) OnEnd();
            if (how == SocketShutdown.Receive || _isSendShut) return;
            _isSendShut = true;
            _host.Network.Send(_outgoing, _peer.OnEnd);
        }
    }

    public void Abort() => Close(sendsReset: true);

    protected override void Dispose(bool disposing)
    {
        Close(sendsReset: false);
        base.Dispose(disposing);
    }

    private async ValueTask<int> ReadAsync(Memory<byte> buffer, SocketFlags flags, CancellationToken cancellation)
    {
        while (true)
        {
            Task changed;
            lock (Gate)
            {
                if (_received.Count > 0) return Copy(buffer.Span, consumes: flags != SocketFlags.Peek);
                if (_hasEnded && !IsClosed) return 0;
                if (_error != SocketError.Success) throw CreateException();
                changed = (_changed ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }

            await changed.WaitAsync(cancellation);
        }
    }

    private int Copy(Span<byte> buffer, bool consumes)
    {
        int total = 0;
        while (total < buffer.Length && _received.TryPeek(out byte[]? segment))
        {
            int count = Math.Min(buffer.Length - total, segment.Length - _offset);
            segment.AsSpan(_offset, count).CopyTo(buffer[total..]);
            total += count;
            if (!consumes) break;
            _offset = (_offset + count) % segment.Length;
            if (_offset == 0) _received.Dequeue();
        }

        return total;
    }

    private void Close(bool sendsReset)
    {
        lock (Gate)
        {
            if (IsClosed) return;
            _error = SocketError.OperationAborted;
            _host.Sockets.Remove(this);
            // As in the kernel, closing with unread data also sends a reset.
            _host.Network.Send(_outgoing, sendsReset || _received.Count > 0 ? _peer.OnReset : _peer.OnEnd);
            _received.Clear();
            WakeReader();
        }
    }

    private void OnSegment(byte[] segment)
    {
        _arrived += segment.Length;
        if (IsClosed) _host.Network.Send(_outgoing, _peer.OnReset);
        else _received.Enqueue(segment);
        WakeReader();
    }

    private void OnEnd()
    {
        _hasEnded = true;
        WakeReader();
    }

    private void OnReset()
    {
        if (!IsClosed) _error = SocketError.ConnectionReset;
        WakeReader();
    }

    private void WakeReader()
    {
        _changed?.SetResult();
        _changed = null;
    }

    private IOException CreateException()
    {
        var cause = new SocketException((int)(_error == SocketError.Success ? SocketError.Shutdown : _error));
        return new IOException(cause.Message, cause);
    }
}
