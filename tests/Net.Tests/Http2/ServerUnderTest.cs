using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Consul.Fast.Net.Http2;
using Consul.Fast.Net.Tests.Yamux;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Net.Tests.Http2;

/// <summary>
/// An in-memory HTTP/2 connection to which the test writes raw frames. The service echoes the request body and responds early at the first
/// exclamation mark. A request that starts with <c>#</c> blocks until it is canceled. The test itself serves bidirectional streams.
/// </summary>
internal sealed class ServerUnderTest : IHttp2Service, IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    private readonly TimerWheel _timers;
    private readonly MemoryDuplex _duplex;
    private readonly List<string> _frames = [];
    private readonly List<byte> _headerBlock = [];
    private int _abortedCount;

    /// <param name="capacity">The number of unread bytes the peer buffers; 0 means unlimited.</param>
    /// <param name="silence">The idle time before a ping, and also the ping timeout. Defaults to the server's values.</param>
    public ServerUnderTest(int capacity = 0, TimeSpan? silence = null, bool writesSmallBlocks = false)
    {
        _timers = new TimerWheel(Time);
        _duplex = new MemoryDuplex(capacity: capacity);
        Connection = silence is not { } limit
            ? new Http2Connection(_duplex.Left, _duplex.Left.Input, this, _timers) { WritesSmallBlocks = writesSmallBlocks }
            : new Http2Connection(_duplex.Left, _duplex.Left.Input, this, _timers) { KeepAlive = new(limit, limit) };
        Ended = Connection.RunAsync();
    }

    public FakeTimeProvider Time { get; } = new();

    public Http2Connection Connection { get; }

    public Task<string?> Ended { get; }

    /// <summary>The number of requests whose <see cref="Http2Stream.Aborted"/> token has fired.</summary>
    public int AbortedCount => Volatile.Read(ref _abortedCount);

    /// <summary>The bidirectional streams, in the order of their requests.</summary>
    public List<Http2Stream> Bidirectional { get; } = [];

    ReadOnlyMemory<byte> IHttp2Service.ResponseHead { get; } = HeaderEncoder.EncodeResponse();

    public static byte[] Frame(Http2FrameType type, int flags, int stream, params ReadOnlySpan<byte> payload)
    {
        byte[] frame = new byte[Http2FrameHeader.Size + payload.Length];
        new Http2FrameHeader(payload.Length, type, (Http2Flags)flags, stream).Write(frame);
        payload.CopyTo(frame.AsSpan(Http2FrameHeader.Size));
        return frame;
    }

    public static byte[] Number(int value)
    {
        byte[] bytes = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(bytes, value);
        return bytes;
    }

    /// <summary>Builds a request whose only header is the path.</summary>
    public static byte[] Request(int stream, string body, int flags = 1) =>
        [.. Frame(Http2FrameType.Headers, 4, stream, 0x84), .. Frame(Http2FrameType.Data, flags, stream, System.Text.Encoding.ASCII.GetBytes(body))];

    /// <summary>Builds the headers of a bidirectional request. Its path is the other one in HPACK's static table.</summary>
    public static byte[] BidirectionalRequest(int stream) => Frame(Http2FrameType.Headers, 4, stream, 0x85);

    public static byte[] Settings(int window) => Frame(Http2FrameType.Settings, 0, 0, [0, 4, .. Number(window)]);

    /// <summary>Sends frames as the peer. The server processes them synchronously unless it has to wait.</summary>
    public void Send(params byte[][] frames)
    {
        foreach (byte[] frame in frames) _duplex.Right.Output.Write(frame);
        Assert.True(_duplex.Right.Output.FlushAsync().AsTask().IsCompleted);
    }

    /// <summary>Sends bytes as the peer, waiting if the server applies backpressure.</summary>
    public async Task SendAsync(byte[] bytes) => await _duplex.Right.Output.WriteAsync(bytes);

    public void Close() => _duplex.Right.Output.Complete();

    /// <summary>
    /// Waits for the expected frame, then returns all frames sent since the last call, formatted as <c>type stream content</c>.
    /// </summary>
    public async Task<string> ReadAsync(string until)
    {
        using var limit = new CancellationTokenSource(WaitTimeout);
        while (!_frames.Exists(frame => frame.StartsWith(until, StringComparison.Ordinal)))
        {
            ReadResult read = await _duplex.Right.Input.ReadAsync(limit.Token);
            ReadOnlySequence<byte> rest = read.Buffer;
            while (TryTake(ref rest) is { } frame) _frames.Add(frame);
            _duplex.Right.Input.AdvanceTo(rest.Start, rest.End);
            if (read.IsCompleted) break;
        }

        string all = string.Join(" | ", _frames);
        _frames.Clear();
        return all;
    }

    public void Dispose()
    {
        Close();
        Connection.Dispose();
        _timers.Dispose();
    }

    bool IHttp2Service.IsBidirectional(string path) => path == "/index.html";

    bool IHttp2Service.IsEnough(ReadOnlySpan<byte> body) => body.Contains((byte)'!');

    async Task IHttp2Service.HandleAsync(Http2Stream stream)
    {
        // Never unregistered: the delay below is canceled first, so this method could remove the callback before it runs.
        _ = stream.Aborted.UnsafeRegister(_ => Interlocked.Increment(ref _abortedCount), null);
        if (stream.IsBidirectional)
        {
            Bidirectional.Add(stream);
            return;
        }

        bool isAsleep = stream.Body.Length > 0 && stream.Body.Span[0] == '#';
        if (isAsleep) await Task.Delay(Timeout.Infinite, stream.Aborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        else if (stream.Body.Length > 0 && !await stream.WriteAsync(stream.Body)) return;
        stream.End(HeaderEncoder.Encode(new HeaderField("end", stream.Path)));
    }

    private string? TryTake(ref ReadOnlySequence<byte> input)
    {
        if (input.Length < Http2FrameHeader.Size) return null;
        Http2FrameHeader header = Http2FrameHeader.Read(input.Slice(0, Http2FrameHeader.Size).ToArray());
        Assert.InRange(header.Length, 0, Http2Connection.FrameMax);
        if (input.Length < Http2FrameHeader.Size + header.Length) return null;
        byte[] payload = input.Slice(Http2FrameHeader.Size, header.Length).ToArray();
        input = input.Slice(Http2FrameHeader.Size + header.Length);
        string content = header.Type switch
        {
            Http2FrameType.Data when payload.Length > 20 => $"{payload.Length} bytes",
            Http2FrameType.Data => System.Text.Encoding.ASCII.GetString(payload),
            Http2FrameType.Headers or Http2FrameType.Continuation => Fields(header, payload),
            Http2FrameType.GoAway => $"{(Http2Error)payload[7]}",
            Http2FrameType.Reset => $"{(Http2Error)payload[3]}",
            _ => Convert.ToHexStringLower(payload),
        };
        return $"{header.Type}{((int)header.Flags == 0 ? "" : "+" + (int)header.Flags)} {header.Stream} {content}".TrimEnd();
    }

    /// <summary>Formats a header block at its last frame. A leading table size update to 0 is shown as <c>table=0</c>.</summary>
    private string Fields(Http2FrameHeader header, byte[] fragment)
    {
        _headerBlock.AddRange(fragment);
        if (!header.Has(Http2Flags.EndHeaders)) return "";
        byte[] block = [.. _headerBlock];
        _headerBlock.Clear();
        var fields = new List<HeaderField>();
        Assert.Equal(HeaderBlockResult.Decoded, new HeaderDecoder().Decode(block, fields));
        return (block is [0x20, ..] ? "table=0," : "") + string.Join(",", fields.Select(static field => $"{field.Name}={field.Value}"));
    }
}
