using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Net.Http2;

namespace Consul.Fast.Perf.Load;

/// <summary>Handles one message of a call, and returns the framed requests to send, which may be none.</summary>
internal delegate byte[] GrpcReceiver(ReadOnlySpan<byte> message);

/// <summary>
/// An HTTP/2 connection for gRPC calls, with as little of the protocol as possible, so that the load generator uses little of the machine
/// under test. It has no flow control, so a call must send less than 64 KiB, and a connection must receive less than 1 GiB. Thread safe.
/// </summary>
internal sealed class GrpcConnection : IDisposable
{
    private const int FrameHead = 9, PayloadMax = 16 * 1024;
    private const byte DataFrame = 0, HeadersFrame = 1, ResetFrame = 3, SettingsFrame = 4, PingFrame = 6, WindowUpdateFrame = 8;

    /// <summary>END_STREAM on DATA and HEADERS frames, ACK on SETTINGS and PING frames.</summary>
    private const byte LastFlag = 1;
    private const byte EndHeadersFlag = 4;
    private const byte InitialWindowSetting = 4;

    private static readonly byte[] s_window = [0x40, 0, 0, 0];

    private readonly NetworkStream _stream;
    private readonly SemaphoreSlim _writing = new(1, 1);
    private readonly ConcurrentDictionary<int, Call> _calls = new(concurrencyLevel: 1, capacity: 4);
    private readonly HeaderDecoder _headers = new();
    private readonly TaskCompletionSource<GrpcStatus> _lost = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _lastStreamId = -1;

    private GrpcConnection(NetworkStream stream) => _stream = stream;

    public static async Task<GrpcConnection> OpenAsync(string host, int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(host, port);
            var stream = new NetworkStream(socket, ownsSocket: true);
            await stream.WriteAsync((byte[])
            [
                .. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, .. Frame(SettingsFrame, 0, 0, [0, InitialWindowSetting, .. s_window]),
                .. Frame(WindowUpdateFrame, 0, 0, s_window),
            ]);
            var connection = new GrpcConnection(stream);
            _ = connection.ReadAsync();
            return connection;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Runs a call until it ends. If the connection is lost, the status is <see cref="GrpcCode.Unavailable"/>.</summary>
    /// <param name="request">The first framed requests.</param>
    public async Task<GrpcStatus> CallAsync(string path, byte[] request, GrpcReceiver receive)
    {
        var call = new Call(receive);
        // Stream IDs must reach the server in ascending order, so the ID is assigned under the write lock.
        await _writing.WaitAsync();
        int id = _lastStreamId += 2;
        _calls[id] = call;
        byte[] headers = Frame(HeadersFrame, EndHeadersFlag, id, Headers(path));
        await WriteAndReleaseAsync([.. headers, .. Frame(DataFrame, 0, id, request)]);

        GrpcStatus status = await await Task.WhenAny(call.Ended.Task, _lost.Task);
        _calls.TryRemove(id, out _);
        return status;
    }

    public void Dispose() => _stream.Dispose();

    /// <summary>Builds the HPACK headers for a POST, using literals and no dynamic table.</summary>
    private static byte[] Headers(string path) =>
    [
        0x83, 0x86, 0x04, .. Literal(path), 0x01, .. Literal("server.dc1"), 0x0f, 0x10, .. Literal("application/grpc"),
        0x00, .. Literal("te"), .. Literal("trailers"),
    ];

    private static byte[] Literal(string text) => [(byte)text.Length, .. Encoding.ASCII.GetBytes(text)];

    private static byte[] Frame(byte type, byte flags, int stream, ReadOnlySpan<byte> payload)
    {
        byte[] frame = new byte[FrameHead + payload.Length];
        BinaryPrimitives.WriteInt32BigEndian(frame, payload.Length << 8);
        (frame[3], frame[4]) = (type, flags);
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(5), stream);
        payload.CopyTo(frame.AsSpan(FrameHead));
        return frame;
    }

    private static int GetFrameLength(ReadOnlySpan<byte> frame) => FrameHead + (int)(BinaryPrimitives.ReadUInt32BigEndian(frame) >> 8);

    private async Task WriteAsync(byte[] frames)
    {
        await _writing.WaitAsync();
        await WriteAndReleaseAsync(frames);
    }

    private async Task WriteAndReleaseAsync(byte[] frames)
    {
        try
        {
            await _stream.WriteAsync(frames);
        }
        catch (Exception ex) when (ex is IOException or ObjectDisposedException)
        {
            _lost.TrySetResult(new GrpcStatus(GrpcCode.Unavailable, ex.Message));
        }
        finally
        {
            _writing.Release();
        }
    }

    private async Task ReadAsync()
    {
        byte[] buffer = new byte[FrameHead + PayloadMax];
        try
        {
            int end = 0;
            while (await _stream.ReadAsync(buffer.AsMemory(end)) is > 0 and var count)
            {
                end += count;
                int start = 0;
                while (end - start >= FrameHead && GetFrameLength(buffer.AsSpan(start)) is var length && length <= end - start)
                {
                    if (Take(buffer.AsSpan(start, length)) is { Length: > 0 } response) await WriteAsync(response);
                    start += length;
                }

                buffer.AsSpan(start, end - start).CopyTo(buffer);
                end -= start;
            }

            throw new IOException("the server closed the connection");
        }
        catch (Exception ex) when (ex is IOException or ObjectDisposedException)
        {
            _lost.TrySetResult(new GrpcStatus(GrpcCode.Unavailable, ex.Message));
        }
        catch (Exception ex)
        {
            _lost.TrySetException(ex);
        }
    }

    /// <returns>The frames to send in response, which may be none.</returns>
    private byte[] Take(ReadOnlySpan<byte> frame)
    {
        (byte type, byte flags, int id) = (frame[3], frame[4], BinaryPrimitives.ReadInt32BigEndian(frame[5..]));
        ReadOnlySpan<byte> payload = frame[FrameHead..];
        if (type == SettingsFrame && flags == 0) return Frame(SettingsFrame, LastFlag, 0, []);
        if (type == PingFrame && flags == 0) return Frame(PingFrame, LastFlag, 0, payload);
        Call? call = _calls.GetValueOrDefault(id);
        if (type == HeadersFrame && DecodeStatus(payload) is { } status) call?.Ended.TrySetResult(status);
        if (type == ResetFrame) call?.Ended.TrySetResult(new GrpcStatus(GrpcCode.Internal, "the server reset the stream"));
        return type == DataFrame && call?.Receive(payload) is { Length: > 0 } requests ? Frame(DataFrame, 0, id, requests) : [];
    }

    /// <returns>Null if the headers are not the trailers.</returns>
    private GrpcStatus? DecodeStatus(ReadOnlySpan<byte> block)
    {
        List<HeaderField> fields = [];
        if (_headers.Decode(block, fields) != HeaderBlockResult.Decoded) throw new InvalidDataException("the headers are malformed");
        return Find(GrpcStatus.CodeTrailer) is { } code
            ? new GrpcStatus((GrpcCode)int.Parse(code, CultureInfo.InvariantCulture), Find(GrpcStatus.MessageTrailer) ?? "") : null;

        string? Find(string name) => fields.Find(field => field.Name == name).Value;
    }

    private sealed class Call(GrpcReceiver receive)
    {
        private byte[] _partial = [];

        public TaskCompletionSource<GrpcStatus> Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Handles the next bytes of the response, whose messages may be split at any point.</summary>
        public byte[] Receive(ReadOnlySpan<byte> data)
        {
            if (_partial.Length > 0) data = (byte[])[.. _partial, .. data];
            byte[] requests = [];
            while (GrpcFrame.Peek(data, int.MaxValue, out uint length) == GrpcFrameStatus.Message)
            {
                requests = [.. requests, .. receive(data.Slice(GrpcFrame.HeaderBytes, (int)length))];
                data = data[(GrpcFrame.HeaderBytes + (int)length)..];
            }

            _partial = data.ToArray();
            return requests;
        }
    }
}
