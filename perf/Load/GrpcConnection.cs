using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;

namespace Consul.Fast.Perf.Load;

/// <summary>
/// One gRPC call on a dedicated HTTP/2 connection, with as little of the protocol as possible, so that the load generator uses little of
/// the machine under test. It ignores the server's flow control, so a call must send less than 64 KiB.
/// </summary>
internal abstract class GrpcConnection : IDisposable
{
    private const int FrameHead = 9;
    private const byte DataFrame = 0;
    private const byte HeadersFrame = 1;
    private const byte SettingsFrame = 4;
    private const byte PingFrame = 6;
    private const byte WindowUpdateFrame = 8;

    /// <summary>END_STREAM on DATA and HEADERS frames, ACK on SETTINGS and PING frames.</summary>
    private const byte LastFlag = 1;
    private const byte EndHeadersFlag = 4;

    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly byte[] _buffer = new byte[32 * 1024];
    private int _end;
    private int _unread;

    public void Dispose() => _socket.Dispose();

    /// <param name="prefix">The bytes that select the protocol on a server's RPC port.</param>
    /// <param name="isLast">Whether <paramref name="request"/> is the only request.</param>
    protected async Task StartAsync(string host, int port, byte[] prefix, string path, byte[] request, bool isLast)
    {
        await _socket.ConnectAsync(host, port);
        await _socket.SendAsync((byte[])
        [
            .. prefix, .. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, .. Frame(SettingsFrame, 0, 0, []),
            .. Frame(HeadersFrame, EndHeadersFlag, 1, Headers(path)), .. Frame(DataFrame, isLast ? LastFlag : default, 1, request),
        ]);
        _ = ReadAsync();
    }

    /// <summary>Handles the next bytes of the response, whose messages may be split at any point.</summary>
    /// <returns>The requests to send, which may be none.</returns>
    protected abstract byte[] Receive(ReadOnlySpan<byte> data);

    protected abstract void Fail(Exception exception);

    /// <summary>Builds the HPACK headers for a POST, using literals and no dynamic table.</summary>
    private static byte[] Headers(string path) =>
    [
        0x83, 0x86, .. Literal([0x04], path), .. Literal([0x01], "server.dc1"),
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
                    if (Take(_buffer.AsSpan(start, Length(start))) is { Length: > 0 } response) await _socket.SendAsync(response);
                    start += Length(start);
                }

                _buffer.AsSpan(start, _end - start).CopyTo(_buffer);
                _end -= start;
            }

            throw new IOException("The server closed the connection.");
        }
        catch (Exception exception) when (exception is IOException or SocketException or ObjectDisposedException)
        {
            Fail(exception);
        }
    }

    private int Length(int start) => FrameHead + (int)(BinaryPrimitives.ReadUInt32BigEndian(_buffer.AsSpan(start)) >> 8);

    /// <returns>The frames to send in response, which may be none.</returns>
    private byte[] Take(ReadOnlySpan<byte> frame)
    {
        (byte type, byte flags) = (frame[3], frame[4]);
        if (type == SettingsFrame && flags == 0) return Frame(SettingsFrame, LastFlag, 0, []);
        if (type == PingFrame && flags == 0) return Frame(PingFrame, LastFlag, 0, frame[FrameHead..].ToArray());
        if (type == HeadersFrame && (flags & LastFlag) != 0) throw new IOException("The server ended the call.");
        if (type != DataFrame) return [];
        byte[] response = Receive(frame[FrameHead..]) is { Length: > 0 } requests ? Frame(DataFrame, 0, 1, requests) : [];
        _unread += frame.Length - FrameHead;
        if (_unread < _buffer.Length / 2) return response;
        byte[] more = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(more, _unread);
        _unread = 0;
        return [.. response, .. Frame(WindowUpdateFrame, 0, 0, more), .. Frame(WindowUpdateFrame, 0, 1, more)];
    }
}
