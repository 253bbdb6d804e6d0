using System.Globalization;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Http2;
using static Consul.Fast.Net.Tests.Http2.ServerUnderTest;

namespace Consul.Fast.Net.Tests.Http2;

/// <summary>Tests the server side of HTTP/2 at the frame level.</summary>
public sealed class Http2ConnectionTests : IDisposable
{
    private const string Greeting = "Settings 0 000300010000000400020000000600010000 | WindowUpdate 0 000f0001";
    private const int Largest = 65_535;

    private readonly ServerUnderTest _server = new();

    public void Dispose() => _server.Dispose();

    [Fact]
    public async Task Client_agent_request_gets_a_response()
    {
        // Uses the client agent's settings, ping and header encoding.
        _server.Send(
            Frame(Http2FrameType.Settings, 0, 0), Frame(Http2FrameType.Settings, 1, 0),
            Frame(Http2FrameType.Headers, 4, 1, Convert.FromHexString(HeaderDecoderTests.Recorded)), Frame(Http2FrameType.Data, 1, 1, "hi"u8),
            Frame(Http2FrameType.Ping, 0, 0, 2, 4, 16, 16, 9, 14, 7, 7));
        Assert.Equal(
            Greeting + " | Settings+1 0 | Headers+4 1 :status=200 | Data 1 hi"
            + " | Headers+5 1 end=/subscribe.StateChangeSubscription/Subscribe | Ping+1 0 02041010090e0707",
            await _server.ReadAsync("Ping"));
        Assert.Equal(0, _server.Connection.StreamCount);
        _server.Close();
        Assert.Null(await _server.Ended);
    }

    [Fact]
    public async Task Response_starts_once_enough_of_the_request_has_arrived()
    {
        _server.Send(Settings(Largest), Request(1, "a", flags: 0));
        Assert.Equal(1, _server.Connection.StreamCount);
        _server.Send(Frame(Http2FrameType.Data, 0, 1, "b!"u8), Frame(Http2FrameType.Data, 1, 1, "late"u8));
        Assert.EndsWith("Data 1 ab! | Headers+5 1 end=/ | Reset 1 None", await _server.ReadAsync("Reset"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Data_never_exceeds_the_stream_window()
    {
        _server.Send(Settings(3), Request(1, "abcdefgh"), Request(3, "xy"));
        Assert.EndsWith("Data 1 abc | Headers+4 3 :status=200 | Data 3 xy | Headers+5 3 end=/", await _server.ReadAsync("Headers+5 3"));
        _server.Send(Frame(Http2FrameType.WindowUpdate, 0, 1, Number(1)));
        Assert.Equal("Data 1 d", await _server.ReadAsync("Data"));
        // A negative flow-control window must become positive before more data is sent.
        _server.Send(Settings(0), Frame(Http2FrameType.WindowUpdate, 0, 1, Number(3)), Settings(2));
        Assert.Equal("Settings+1 0 | Settings+1 0 | Data 1 ef", await _server.ReadAsync("Data"));
        _server.Send(Frame(Http2FrameType.WindowUpdate, 0, 1, Number(9)));
        Assert.Equal("Data 1 gh | Headers+5 1 end=/", await _server.ReadAsync("Headers"));
    }

    [Fact]
    public async Task Streams_share_the_connection_window()
    {
        string half = new('x', 16_000);
        _server.Send(Settings(1 << 20), Request(1, half, 0), Request(3, half, 0));
        _server.Send(Frame(Http2FrameType.Data, 0, 1, new byte[16_000]), Frame(Http2FrameType.Data, 1, 1, new byte[8_000]));
        _server.Send(Frame(Http2FrameType.Data, 1, 3, new byte[16_000]));
        // The first stream gets 40,000 bytes and the second gets the rest of the 65,535-byte connection window.
        Assert.EndsWith("Data 3 16384 bytes | Data 3 9151 bytes", await _server.ReadAsync("Data 3 9151"), StringComparison.Ordinal);
        _server.Send(Frame(Http2FrameType.WindowUpdate, 0, 0, Number(100_000)));
        Assert.EndsWith("Headers+5 3 end=/", await _server.ReadAsync("Headers+5 3"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Small_blocks_split_a_large_reply()
    {
        using var server = new ServerUnderTest(writesSmallBlocks: true);
        server.Send(Settings(1 << 20), Request(1, new string('x', 10_000)));
        string[] frames = (await server.ReadAsync("Headers+5 1")).Split(" | ");
        int[] sizes =
        [
            .. frames.Where(frame => frame.StartsWith("Data 1 ", StringComparison.Ordinal))
                .Select(frame => int.Parse(frame.Split(' ')[2], CultureInfo.InvariantCulture)),
        ];
        Assert.Equal(10_000, sizes.Sum());
        Assert.All(sizes, size => Assert.InRange(size, 1, PinnedBlockPool.SmallBlock));
    }

    [Fact]
    public async Task Reset_and_disconnect_cancel_requests()
    {
        _server.Send(Settings(Largest), Request(1, "#"), Request(3, "#"), Request(5, "#"));
        _server.Send(Frame(Http2FrameType.Reset, 0, 3, Number(8)));
        Assert.Equal((1, 2), (_server.AbortedCount, _server.Connection.StreamCount));
        _server.Close();
        Assert.Null(await _server.Ended);
        Assert.Equal((3, 0), (_server.AbortedCount, _server.Connection.StreamCount));
    }

    [Fact]
    public async Task Headers_may_be_fragmented_and_padded()
    {
        byte[] block = Convert.FromHexString(HeaderDecoderTests.Recorded);
        _server.Send(
            Settings(Largest), Frame(Http2FrameType.Headers, 0x29, 1, [2, 0, 0, 0, 0, 9, .. block[..10], 0, 0]),
            Frame(Http2FrameType.Continuation, 0, 1, block.AsSpan(10, 1)), Frame(Http2FrameType.Continuation, 4, 1, block.AsSpan(11)));
        Assert.EndsWith("end=/subscribe.StateChangeSubscription/Subscribe", await _server.ReadAsync("Headers"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("000000060000000000", Http2Error.FrameSize)] // A ping without a payload.
    [InlineData("000000040000000001", Http2Error.Protocol)] // Settings on a nonzero stream.
    [InlineData("000006040000000000000480000000", Http2Error.FlowControl)]
    [InlineData("00400100000000000100", Http2Error.FrameSize)] // Exceeds the maximum frame size.
    [InlineData("000001000000000001ff", Http2Error.Protocol)] // Data without a request.
    [InlineData("00000101040000000284", Http2Error.Protocol)] // An even stream ID.
    [InlineData("00000101040000000180", Http2Error.Compression)]
    [InlineData("000001010000000001840000080600000000000000000000000000", Http2Error.Protocol)] // A ping between headers.
    [InlineData("0000040800000000007fffffff", Http2Error.FlowControl)]
    [InlineData("00000408000000000000000000", Http2Error.Protocol)]
    [InlineData("000000090400000001", Http2Error.Protocol)] // A continuation without headers.
    [InlineData("000000050400000001", Http2Error.Protocol)] // A push.
    internal async Task Connection_error_sends_GoAway_with_its_code(string frame, Http2Error expected)
    {
        _server.Send(Settings(Largest), Convert.FromHexString(frame));
        Assert.EndsWith($"GoAway 0 {expected}", await _server.ReadAsync("GoAway"), StringComparison.Ordinal);
        Assert.NotNull(await _server.Ended);
    }

    [Fact]
    public async Task First_frame_must_be_settings()
    {
        _server.Send(Frame(Http2FrameType.Ping, 0, 0, new byte[8]));
        Assert.EndsWith("GoAway 0 Protocol", await _server.ReadAsync("GoAway"), StringComparison.Ordinal);
        Assert.Equal("first frame is not SETTINGS", await _server.Ended);
    }

    [Fact]
    public async Task Request_without_a_path_resets_only_its_stream()
    {
        _server.Send(Settings(Largest), Frame(Http2FrameType.Headers, 5, 1, 0x83), Request(3, "a"));
        string frames = await _server.ReadAsync("Headers+5 3");
        Assert.Contains("Reset 1 Protocol", frames, StringComparison.Ordinal);
        Assert.EndsWith("Headers+5 3 end=/", frames, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Silent_peer_is_pinged_and_then_disconnected()
    {
        TimeSpan silence = TimeSpan.FromMinutes(1);
        using var silent = new ServerUnderTest(silence: silence);
        silent.Send(Settings(Largest), Frame(Http2FrameType.Ping, 0, 0, new byte[8]));
        await silent.ReadAsync("Ping");
        // The first interval contains those frames, and the second none.
        for (int i = 0; i < 2; i++) silent.Time.Advance(silence);
        Assert.EndsWith("Ping 0 0000000000000000", await silent.ReadAsync("Ping"), StringComparison.Ordinal);
        silent.Time.Advance(silence);
        Assert.Equal("", await silent.ReadAsync("the end"));
    }

    [Fact]
    public async Task Peer_that_does_not_read_gets_backpressure()
    {
        using var deaf = new ServerUnderTest(capacity: 1000);
        byte[] pings = [.. Enumerable.Repeat(Frame(Http2FrameType.Ping, 0, 0, new byte[8]), 10_000).SelectMany(static frame => frame)];
        deaf.Send(Settings(Largest));
        // The first pings fill the server's output buffer. The rest stay in the pipe until the peer reads the acks.
        await deaf.SendAsync(pings);
        Task sent = deaf.SendAsync(pings);
        Assert.False(sent.IsCompleted);
        for (int responses = 0; responses < 20_000;) responses += (await deaf.ReadAsync("Ping")).Split("Ping").Length - 1;
        await sent;
    }
}
