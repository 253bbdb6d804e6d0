using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Dns.Wire;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>A UDP socket that repeats a query for the addresses of one name.</summary>
internal sealed class DnsChannel(IPEndPoint server, byte[] name, TimeSpan timeout) : IDisposable
{
    private readonly Socket _socket = new(server.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
    private readonly byte[] _query = DnsQuery.Make(0, name, RecordType.A), _response = new byte[4096];
    private ushort _id;

    /// <summary>Returns the reason if the response has no address, or null.</summary>
    /// <exception cref="TimeoutException">The query or its response was lost.</exception>
    public async ValueTask<string?> ExchangeAsync(CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(timeout);
        BinaryPrimitives.WriteUInt16BigEndian(_query, ++_id);
        try
        {
            if (_socket.RemoteEndPoint is null) await _socket.ConnectAsync(server, limit.Token);
            await _socket.SendAsync(_query, limit.Token);
            while (await _socket.ReceiveAsync(_response, limit.Token) < DnsHeader.Bytes || DnsHeader.Id(_response) != _id)
            {
                // Skip a late response to an earlier query.
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new TimeoutException($"no DNS response within {timeout.TotalSeconds} s");
        }

        return DnsHeader.Code(DnsHeader.Flags(_response)) switch
        {
            ResponseCode.NoError => DnsHeader.Count(_response, section: 1) > 0 ? null : "no records",
            ResponseCode.NameError => "NXDOMAIN",
            ResponseCode.ServerFailure => "SERVFAIL",
            var code => $"DNS response code {(int)code}",
        };
    }

    public void Dispose() => _socket.Dispose();
}
