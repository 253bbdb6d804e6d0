using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Net;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Datagrams;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Dns.Listeners;

/// <summary>
/// Serves DNS over UDP on one address. A single loop receives all pending queries, processes them, and sends the responses in a batch.
/// </summary>
internal sealed class DatagramListener : IAsyncDisposable
{
    /// <summary>
    /// Buffers queries while the loop is busy. Small enough that the last buffered query still gets a response within milliseconds.
    /// </summary>
    private const int ReceiveBufferBytes = 512 * 1024;

    /// <summary>The largest payload size that EDNS clients typically advertise.</summary>
    private const int ResponseBytesMax = 4096;

    private readonly IDatagramEndpoint _endpoint;
    private readonly PendingQueries _late;
    private readonly ResponseSender _send;
    private readonly ILogger _logger;
    private readonly ReplyWriter _writer = new((ulong)Random.Shared.NextInt64());
    private readonly BackgroundTask _task;
    private readonly LogThrottle _droppedLog = LogThrottle.OncePer(TimeSpan.FromSeconds(10), TimeProvider.System);

    /// <summary>Allocated on first use, so that an agent without DNS traffic needs no response buffers.</summary>
    private DatagramBatch? _responses;

    /// <summary>A buffer for the rare larger responses; allocated on first use.</summary>
    private byte[]? _longResponse;
    private long _dropped;

    public DatagramListener(IDatagramEndpoint endpoint, PendingQueries late, ILogger logger)
    {
        _endpoint = endpoint;
        _late = late;
        _send = SendAsync;
        _logger = logger;
        _task = new BackgroundTask("DNS over UDP", TimeProvider.System, logger);
    }

    public IPEndPoint LocalEndPoint => _endpoint.LocalEndPoint;

    /// <exception cref="IOException">The address cannot be bound; the message gives the address and the cause.</exception>
    public static DatagramListener Bind(IPEndPoint address, PendingQueries late, ILogger logger)
    {
        try
        {
            // Clients accept a response only from the address they queried, and a host may have several addresses.
            bool isAny = address.Address.Equals(IPAddress.Any) || address.Address.Equals(IPAddress.IPv6Any);
            var options = new DatagramOptions
            {
                LocalEndPoint = address,
                ReceiveBufferBytes = ReceiveBufferBytes,
                ReportsLocalAddress = isAny,
            };
            return new DatagramListener(DatagramEndpoint.Bind(options, logger), late, logger);
        }
        catch (SocketException exception)
        {
            throw new IOException($"listen udp {address}: bind: {CloseReason.FromException(exception)}", exception);
        }
    }

    public void Start() => _task.StartOnThreadPool(_ => RunAsync());

    public async ValueTask DisposeAsync()
    {
        _endpoint.Dispose();
        await _task.StopAsync();
        _responses?.Dispose();
        _responses = null;
    }

    /// <summary>Runs until the endpoint is closed.</summary>
    private async Task RunAsync()
    {
        using var queue = new DatagramQueue();
        ValueTask<int> receiving = _endpoint.ReceiveAsync(queue.Next);
        while (true)
        {
            // Drain the socket first, so that a flood overflows this queue instead of the kernel's buffer, which drops the newest queries.
            for (int taken = 0; taken < DatagramQueue.BatchesMax && (queue.IsEmpty || receiving.IsCompleted); taken++)
            {
                if (await receiving == 0) return;
                if (queue.Add() is > 0 and int dropped) NoteDropped(dropped);
                receiving = _endpoint.ReceiveAsync(queue.Next);
            }

            DatagramBatch questions = queue.Take();
            try
            {
                DatagramBatch responses = _responses ??= new(PinnedBlockPool.Large, DatagramBatch.DefaultCapacity, ResponseBytesMax);
                RespondToAll(questions, responses);
                if (responses.Count > 0) await _endpoint.SendAsync(responses);
            }
            catch (Exception ex)
            {
                // The loop must not restart here, because the pending receive still writes into the queue's buffers.
                BackgroundTask.LogFailure(_logger, ex, "DNS over UDP");
            }

            _responses?.Clear();
            queue.Return(questions);
        }
    }

    private void NoteDropped(int count)
    {
        _dropped += count;
        if (!_droppedLog.ShouldLog()) return;
        DnsLog.Shedding(_logger, LocalEndPoint, _dropped);
        _dropped = 0;
    }

    /// <summary>Handles the queries as one <see cref="WorkBatch"/>, so that their RPCs are sent in one write.</summary>
    private void RespondToAll(DatagramBatch questions, DatagramBatch responses)
    {
        using var batch = WorkBatch.Begin();
        for (int i = 0; i < questions.Count; i++) Respond(questions, i, responses);
    }

    private void Respond(DatagramBatch questions, int index, DatagramBatch responses)
    {
        PeerAddress client = questions[index].Address, local = questions[index].Local;
        Span<byte> message = questions.Payload(index);
        try
        {
            var request = new DnsRequest(client, IsStream: false) { Local = local };
            int length = _late.Responder.TryRespond(request, message, _writer, responses.NextSlot, out PendingQuery? later);
            if (length > 0)
            {
                responses.Append(client, length, local);
            }
            else if (later is null && AcceptsLongResponses(message))
            {
                _longResponse ??= new byte[Responder.DatagramBytesMax];
                length = _late.Responder.TryRespond(request, message, _writer, _longResponse, out later);
                if (length > 0) _endpoint.Send(client, _longResponse.AsSpan(0, length), local);
            }

            if (later is not null) _late.FinishAsync(later, message, _send).Detach();
        }
        catch (Exception ex)
        {
            // An exception in one query must not stop the listener.
            DnsLog.Broken(_logger, ex, client.ToString());
        }
    }

    /// <summary>Returns whether a query allows a response larger than a batch slot, which may be why none was written.</summary>
    private static bool AcceptsLongResponses(ReadOnlySpan<byte> message) =>
        DnsQuery.TryRead(message, out DnsQuery query) == QueryStatus.Valid && query.Edns.PayloadSize > ResponseBytesMax;

    private ValueTask SendAsync(DnsRequest request, ReadOnlyMemory<byte> response)
    {
        _endpoint.Send(request.Client, response.Span, request.Local);
        return default;
    }
}
