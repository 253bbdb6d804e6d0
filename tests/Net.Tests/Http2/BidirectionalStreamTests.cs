using System.Text;
using Consul.Fast.Net.Http2;
using static Consul.Fast.Net.Tests.Http2.ServerUnderTest;

namespace Consul.Fast.Net.Tests.Http2;

/// <summary>Tests streams that receive request data after their response has started.</summary>
public sealed class BidirectionalStreamTests : IDisposable
{
    private const int FramesPerWindow = Http2Connection.StreamReceiveWindow / Http2Connection.FrameMax;

    private readonly ServerUnderTest _server = new();

    public void Dispose() => _server.Dispose();

    [Fact]
    public async Task Requests_and_responses_alternate()
    {
        Http2Stream stream = await OpenAsync(1);
        int received = 0;
        stream.Received = () => received++;
        _server.Send(Frame(Http2FrameType.Data, 0, 1, "a"u8), Frame(Http2FrameType.Data, 8, 1, [2, (byte)'b', 0, 0]));
        Assert.Equal((2, ("ab", false)), (received, Take(stream)));
        Assert.True(await stream.WriteAsync("x"u8.ToArray()));
        Assert.Equal("Headers+4 1 :status=200 | Data 1 x", await _server.ReadAsync("Data"));
        Assert.Equal(("", false), Take(stream));

        _server.Send(Frame(Http2FrameType.Data, 1, 1, "c"u8), Frame(Http2FrameType.Data, 0, 1, "after the end"u8));
        Assert.Equal((3, ("c", true)), (received, Take(stream)));
        stream.End(HeaderEncoder.Encode(new HeaderField("end", "yes")));
        Assert.Equal("Headers+5 1 end=yes", await _server.ReadAsync("Headers"));
    }

    [Fact]
    public async Task Stream_window_reopens_only_when_the_data_is_taken()
    {
        Http2Stream stream = await OpenAsync(1);
        for (int round = 0; round < 20; round++)
        {
            FillWindow(1);
            Assert.DoesNotContain("WindowUpdate 1", await PingAsync(), StringComparison.Ordinal);
            Assert.Equal(Http2Connection.StreamReceiveWindow, stream.TakeBody(out _).Length);
            Assert.Equal("WindowUpdate 1 00020000", await _server.ReadAsync("WindowUpdate 1"));
        }
    }

    [Fact]
    public async Task Grown_window_admits_more_than_the_first_window_of_the_connection()
    {
        const int Windows = 32;
        Http2Stream stream = await OpenAsync(1);
        stream.GrowReceiveWindow(Windows * Http2Connection.StreamReceiveWindow);
        Assert.EndsWith("WindowUpdate 1 003e0000 | WindowUpdate 0 00400000", await _server.ReadAsync("WindowUpdate 0 0040"), StringComparison.OrdinalIgnoreCase);
        for (int i = 0; i < Windows; i++) FillWindow(1);
        Assert.DoesNotContain("Reset", await PingAsync(), StringComparison.Ordinal);
        Assert.Equal(Windows * Http2Connection.StreamReceiveWindow, stream.TakeBody(out _).Length);
    }

    [Fact]
    public async Task Reason_of_a_GOAWAY_is_retained()
    {
        Http2Stream stream = await OpenAsync(1);
        _server.Send(Frame(Http2FrameType.GoAway, 0, 0, [.. Number(1), .. Number(11), .. "too_many_pings"u8]));
        await PingAsync();
        Assert.Equal("the peer sent GOAWAY with error code EnhanceYourCalm: too_many_pings", stream.EndReason);
    }

    [Fact]
    public async Task Streams_that_are_not_read_do_not_exhaust_the_connection_window()
    {
        for (int id = 1; id < 40; id += 2)
        {
            await OpenAsync(id);
            FillWindow(id);
        }

        _server.Send(Request(41, "hi"));
        Assert.Contains("Data 41 hi", await _server.ReadAsync("Headers+5 41"), StringComparison.Ordinal);
        Assert.Equal(0, _server.AbortedCount);
    }

    [Fact]
    public async Task Exceeding_the_window_resets_only_that_stream()
    {
        Http2Stream stream = await OpenAsync(1), other = await OpenAsync(3);
        FillWindow(1);
        _server.Send(Frame(Http2FrameType.Data, 0, 1, "x"u8), Frame(Http2FrameType.Data, 0, 3, "y"u8));
        Assert.Equal("Reset 1 FlowControl | Ping+1 0 0000000000000000", await PingAsync());
        Assert.True(stream.Aborted.IsCancellationRequested);
        Assert.Equal(("y", false), Take(other));
    }

    [Fact]
    public async Task Ending_a_stream_abandons_its_pending_write()
    {
        Http2Stream stream = await OpenAsync(1);
        _server.Send(Settings(1));
        ValueTask<bool> writing = stream.WriteAsync("xy"u8.ToArray());
        stream.End(HeaderEncoder.Encode(new HeaderField("end", "yes")));
        Assert.False(await writing);
        Assert.EndsWith("Data 1 x | Headers+5 1 end=yes | Reset 1 None", await _server.ReadAsync("Reset"), StringComparison.Ordinal);
    }

    private static (string Text, bool IsLast) Take(Http2Stream stream) =>
        (Encoding.ASCII.GetString(stream.TakeBody(out bool isLast).Span), isLast);

    private async Task<Http2Stream> OpenAsync(int id)
    {
        _server.Send(Settings(65_535), BidirectionalRequest(id));
        await PingAsync();
        return _server.Bidirectional[^1];
    }

    private void FillWindow(int id) =>
        _server.Send([.. Enumerable.Repeat(Frame(Http2FrameType.Data, 0, id, new byte[Http2Connection.FrameMax]), FramesPerWindow)]);

    /// <summary>Returns the frames that the server has sent in response to everything before the ping.</summary>
    private Task<string> PingAsync()
    {
        _server.Send(Frame(Http2FrameType.Ping, 0, 0, new byte[8]));
        return _server.ReadAsync("Ping");
    }
}
