using System.Buffers.Binary;
using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using Consul.Fast.Daemon.Streaming.Wire;
using Consul.Fast.Net.Protobuf;

namespace Consul.Fast.Perf.Load;

/// <summary>
/// One subscription on a dedicated HTTP/2 connection. It counts messages without decoding them, so that the load generator uses little of
/// the machine under test.
/// </summary>
internal sealed class SubscriberConnection : IDisposable
{
    private const int FrameHead = 9;
    private const byte DataFrame = 0;
    private const byte HeadersFrame = 1;
    private const byte SettingsFrame = 4;
    private const byte PingFrame = 6;
    private const byte WindowUpdateFrame = 8;

    /// <summary>END_STREAM on DATA frames, ACK on SETTINGS and PING frames.</summary>
    private const byte LastFlag = 1;
    private const byte EndHeadersFlag = 4;

    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly byte[] _buffer = new byte[32 * 1024];
    private TaskCompletionSource<long> _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _end;
    private int _awaited;
    private int _unread;
    private int _headCount;
    private uint _length;

    /// <summary>Subscribes and waits for the initial messages.</summary>
    public static async Task<SubscriberConnection> OpenAsync(string host, int port, string service, int messages)
    {
        var connection = new SubscriberConnection { _awaited = messages };
        await connection._socket.ConnectAsync(host, port);
        var wanted = new SubscribeRequest(SubscriptionTopic.ServiceHealth, service, Datacenter: "dc1");
        byte[] request = GrpcFrame.Encode(new ProtobufWriter(), wanted, SubscribeRequest.Write);
        await connection._socket.SendAsync((byte[])
        [
            8, .. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, .. Frame(SettingsFrame, 0, 0, []),
            .. Frame(HeadersFrame, EndHeadersFlag, 1, Headers()), .. Frame(DataFrame, LastFlag, 1, request),
        ]);
        Task<long> first = connection._reached.Task;
        _ = connection.ReadAsync();
        await first;
        return connection;
    }

    /// <summary>Returns the timestamp at which the next event arrives.</summary>
    public Task<long> NextAsync()
    {
        _reached = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        _awaited = 1;
        return _reached.Task;
    }

    public void Dispose() => _socket.Dispose();

    /// <summary>Builds the HPACK headers for a POST to the Subscribe method, using literals and no dynamic table.</summary>
    private static byte[] Headers() =>
    [
        0x83, 0x86, .. Literal([0x04], "/subscribe.StateChangeSubscription/Subscribe"), .. Literal([0x01], "server.dc1"),
        .. Literal([0x0f, 0x10], "application/grpc"), .. Literal([0x00, 2, (byte)'t', (byte)'e'], "trailers"),
    ];

    private static byte[] Literal(byte[] name, string value) => [.. name, (byte)value.Length, .. Encoding.ASCII.GetBytes(value)];

    private static byte[] Frame(byte type, byte flags, int stream, byte[] payload)
    {
        byte[] frame = new byte[FrameHead + payload.Length];
        BinaryPrimitives.WriteInt32BigEndian(frame, payload.Length << 8);
        (frame[3], frame[4]) = (type, flags);
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(5), stream);
        payload.CopyTo(frame, FrameHead);
        return frame;
    }

    private async Task ReadAsync()
    {
        try
        {
            while (await _socket.ReceiveAsync(_buffer.AsMemory(_end)) is > 0 and var count)
            {
                _end += count;
                int start = 0;
                while (_end - start >= FrameHead && Length(start) <= _end - start)
                {
                    if (Take(_buffer.AsSpan(start, Length(start))) is { } answer) await _socket.SendAsync(answer);
                    start += Length(start);
                }

                _buffer.AsSpan(start, _end - start).CopyTo(_buffer);
                _end -= start;
            }

            throw new IOException("The server closed the connection.");
        }
        catch (Exception exception) when (exception is IOException or SocketException or ObjectDisposedException)
        {
            _reached.TrySetException(exception);
        }
    }

    private int Length(int start) => FrameHead + (int)(BinaryPrimitives.ReadUInt32BigEndian(_buffer.AsSpan(start)) >> 8);

    /// <returns>The frames to send in response, or null.</returns>
    private byte[]? Take(ReadOnlySpan<byte> frame)
    {
        (byte type, byte flags) = (frame[3], frame[4]);
        if (type == SettingsFrame && flags == 0) return Frame(SettingsFrame, LastFlag, 0, []);
        if (type == PingFrame && flags == 0) return Frame(PingFrame, LastFlag, 0, frame[FrameHead..].ToArray());
        if (type != DataFrame) return null;
        Count(frame[FrameHead..]);
        _unread += frame.Length - FrameHead;
        if (_unread < _buffer.Length / 2) return null;
        byte[] more = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(more, _unread);
        _unread = 0;
        return [.. Frame(WindowUpdateFrame, 0, 0, more), .. Frame(WindowUpdateFrame, 0, 1, more)];
    }

    /// <summary>Counts gRPC messages, which may be split across frames at any point.</summary>
    private void Count(ReadOnlySpan<byte> data)
    {
        while (!data.IsEmpty)
        {
            if (_headCount < GrpcFrame.HeaderBytes)
            {
                _length = _headCount == 0 ? 0 : (_length << 8) | data[0];
                _headCount++;
                data = data[1..];
                continue;
            }

            int part = (int)Math.Min(_length, (uint)data.Length);
            data = data[part..];
            _length -= (uint)part;
            if (_length > 0) continue;
            _headCount = 0;
            if (--_awaited == 0) _reached.TrySetResult(Stopwatch.GetTimestamp());
        }
    }
}
