using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Datagrams;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Dns.Listeners;

/// <summary>
/// A DNS-over-TCP connection that supports pipelined queries. Responses available synchronously are written in a batch, the others as they
/// complete. An idle connection holds no buffer; a client that stops reading holds one buffer until the write timeout.
/// </summary>
internal sealed class StreamConnection : TimerEntry, IAsyncDisposable
{
    private const int LengthBytes = 2;

    /// <summary>The maximum number of pending queries per connection. Reading pauses at this limit.</summary>
    private const int WaitingMax = 64;

    /// <summary>The read timeout for the first query, as in Consul.</summary>
    private static readonly TimeSpan FirstLimit = TimeSpan.FromSeconds(2);

    /// <summary>The read timeout for each subsequent query.</summary>
    private static readonly TimeSpan IdleLimit = TimeSpan.FromSeconds(8);

    private static readonly TimeSpan WriteLimit = TimeSpan.FromSeconds(2);

    private readonly PendingQueries _late;
    private readonly TimerWheel _timers;
    private readonly TcpConnection _connection;
    private readonly DnsRequest _request;
    private readonly ReplyWriter _writer = new((ulong)Random.Shared.NextInt64());
    private readonly SemaphoreSlim _writing = new(1, 1);
    private readonly SemaphoreSlim _waiting = new(WaitingMax, WaitingMax);

    public StreamConnection(ITcpSocket socket, PendingQueries late, TimerWheel timers)
    {
        _late = late;
        _timers = timers;
        _connection = new TcpConnection(socket, PinnedBlockPool.Small);
        _request = new DnsRequest(PeerAddress.From(_connection.RemoteEndPoint), IsStream: true);
    }

    public string Remote => _connection.RemoteEndPoint.ToString();

    public void Abort(CloseReason reason) => _connection.Abort(reason);

    /// <summary>Serves queries until the client closes the connection or is idle for too long.</summary>
    public async Task RunAsync()
    {
        _timers.Schedule(this, FirstLimit);
        while (true)
        {
            ReadResult read = await _connection.Input.ReadAsync();
            ReadOnlySequence<byte> rest = read.Buffer;
            if (IsWhole(rest))
            {
                _timers.Cancel(this);
                rest = await RespondAsync(rest);
                _timers.Schedule(this, IdleLimit);
            }

            _connection.Input.AdvanceTo(rest.Start, rest.End);
            if (read.IsCompleted) break;
        }

        // The client may have half-closed the connection and still be waiting for responses.
        _timers.Cancel(this);
        for (int i = 0; i < WaitingMax; i++) await _waiting.WaitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _timers.Cancel(this);
        await _connection.DisposeAsync();
    }

    protected override void OnTimer() => _connection.Abort(new CloseReason(CloseKind.Timeout, "i/o timeout"));

    /// <summary>Processes all complete queries.</summary>
    /// <returns>The remaining bytes of an incomplete query.</returns>
    private async ValueTask<ReadOnlySequence<byte>> RespondAsync(ReadOnlySequence<byte> questions)
    {
        using IMemoryOwner<byte> responses = PinnedBlockPool.Large.Rent();
        int length = 0;
        while (IsWhole(questions))
        {
            ReadOnlySequence<byte> question = questions.Slice(LengthBytes, GetLength(questions));
            int written = Respond(question, responses.Memory.Span[length..], out PendingQuery? later);
            if (later is not null)
            {
                Task capacity = _waiting.WaitAsync();
                if (!capacity.IsCompleted && length > 0)
                {
                    // Flush before waiting, because the client may need these responses to make progress.
                    await SendAsync(responses.Memory[..length]);
                    length = 0;
                }

                await capacity;
                _ = FinishAsync(later, question);
            }
            else if (written < 0 && length > 0)
            {
                await SendAsync(responses.Memory[..length]);
                length = 0;
                continue;
            }

            length += Math.Max(0, written);
            questions = questions.Slice(question.End);
        }

        if (length > 0) await SendAsync(responses.Memory[..length]);
        return questions;
    }

    /// <returns>The number of bytes written, including the length prefix; negative if the buffer is too small.</returns>
    private int Respond(in ReadOnlySequence<byte> question, Span<byte> target, out PendingQuery? later)
    {
        later = null;
        if (target.Length < LengthBytes + Responder.PlainBytesMax) return -1;
        ReadOnlySpan<byte> message = question.IsSingleSegment ? question.FirstSpan : question.ToArray();
        int length = _late.Responder.TryRespond(_request, message, _writer, target[LengthBytes..], out later);
        if (length == 0) return later is null && DnsQuery.TryRead(message, out _) != QueryStatus.Dropped ? -1 : 0;
        BinaryPrimitives.WriteUInt16BigEndian(target, (ushort)length);
        return length + LengthBytes;
    }

    private async Task FinishAsync(PendingQuery pending, ReadOnlySequence<byte> question)
    {
        ReadOnlyMemory<byte> message = question.ToArray();
        try
        {
            await _late.FinishAsync(pending, message.Span, SendOneAsync);
        }
        finally
        {
            _waiting.Release();
        }
    }

    private async ValueTask SendOneAsync(DnsRequest request, ReadOnlyMemory<byte> response)
    {
        byte[] framed = new byte[LengthBytes + response.Length];
        BinaryPrimitives.WriteUInt16BigEndian(framed, (ushort)response.Length);
        response.CopyTo(framed.AsMemory(LengthBytes));
        try
        {
            await SendAsync(framed);
        }
        catch (Exception ex) when (CloseReason.IsLoss(ex))
        {
            // The client has left before its response was ready.
            _connection.Abort(CloseReason.FromException(ex));
        }
    }

    private async ValueTask SendAsync(ReadOnlyMemory<byte> responses)
    {
        await _writing.WaitAsync();
        try
        {
            ValueTask sending = _connection.Stream.WriteAsync(responses);
            if (sending.IsCompletedSuccessfully) return;
            using var limit = new WriteDeadline(_connection, _timers);
            await sending;
        }
        finally
        {
            _writing.Release();
        }
    }

    private static bool IsWhole(in ReadOnlySequence<byte> questions) =>
        questions.Length >= LengthBytes && questions.Length - LengthBytes >= GetLength(questions);

    private static int GetLength(in ReadOnlySequence<byte> questions)
    {
        Span<byte> length = stackalloc byte[LengthBytes];
        questions.Slice(0, LengthBytes).CopyTo(length);
        return BinaryPrimitives.ReadUInt16BigEndian(length);
    }

    /// <summary>Aborts a connection whose client stops reading responses.</summary>
    private sealed class WriteDeadline : TimerEntry, IDisposable
    {
        private readonly TcpConnection _connection;
        private readonly TimerWheel _timers;

        public WriteDeadline(TcpConnection connection, TimerWheel timers)
        {
            _connection = connection;
            _timers = timers;
            timers.Schedule(this, WriteLimit);
        }

        public void Dispose() => _timers.Cancel(this);

        protected override void OnTimer() => _connection.Abort(new CloseReason(CloseKind.Timeout, "i/o timeout"));
    }
}
