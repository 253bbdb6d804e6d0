using Consul.Fast.Net.Http2;
using static Consul.Fast.Net.Tests.Http2.ServerUnderTest;

namespace Consul.Fast.Net.Tests.Http2;

/// <summary>Tests header blocks that are large or span several frames, and dynamic table size updates.</summary>
public sealed class HeaderBlockTests : IDisposable
{
    private const int EndStream = 1;
    private const int EndHeaders = 4;

    /// <summary>Adds <c>:path=/saved</c> to the dynamic table.</summary>
    private static readonly byte[] s_savedPath = [0x44, 6, .. "/saved"u8];

    private readonly ServerUnderTest _server = new();

    public void Dispose() => _server.Dispose();

    [Theory]
    [InlineData(0, "table=0,")]
    [InlineData(4095, "table=0,")]
    [InlineData(4096, "")]
    [InlineData(65_536, "")]
    public async Task Reduced_table_size_is_confirmed_in_the_next_header_block(int size, string update)
    {
        _server.Send(TableSize(size), Request(1, "a"));

        Assert.EndsWith(
            $"Settings+1 0 | Headers+4 1 {update}:status=200 | Data 1 a | Headers+5 1 end=/", await _server.ReadAsync("Headers+5"));
    }

    [Fact]
    public async Task Table_size_update_may_start_the_trailers_and_survives_a_later_increase()
    {
        _server.Send(Settings(0), Request(1, "a"), TableSize(100), TableSize(4096), Frame(Http2FrameType.WindowUpdate, 0, 1, Number(1)));

        Assert.EndsWith("Data 1 a | Headers+5 1 table=0,end=/", await _server.ReadAsync("Headers+5"));
    }

    /// <summary>The last field enters the dynamic table, so the second request shows that the whole block was decoded.</summary>
    [Fact]
    public async Task Any_fragmentation_gives_the_same_response_and_table()
    {
        for (int seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            HeaderField[] fields = [.. Enumerable.Range(0, random.Next(12)).Select(i => new HeaderField($"x-{i}", new string('v', random.Next(20_000))))];
            int size = fields.Append(new HeaderField(":path", "/saved")).Sum(static field => HeaderTable.GetSize(field));
            using var server = new ServerUnderTest();

            server.Send([Settings(0), .. Fragment([.. HeaderEncoder.Encode(fields), .. s_savedPath], random)]);
            server.Send(Frame(Http2FrameType.Headers, EndStream | EndHeaders, 3, 0xbe));

            string first = size <= HeaderDecoder.ListMax ? ":status=200,end=/saved" : ":status=431";
            Assert.EndsWith($"Headers+5 1 {first} | Headers+5 3 :status=200,end=/saved", await server.ReadAsync("Headers+5 3"));
        }
    }

    [Theory]
    [InlineData("x-large", HeaderDecoder.ListMax)]
    [InlineData(":path", Http2Connection.PathMax + 1)]
    public async Task Oversized_request_gets_431_and_its_body_is_discarded(string name, int length)
    {
        byte[] block = HeaderEncoder.Encode(new HeaderField(name, new string('v', length)));

        _server.Send([Settings(9), .. Fragment(block, new Random(0), flags: 0), Frame(Http2FrameType.Data, EndStream, 1, "a"u8), Request(3, "")]);

        Assert.EndsWith("Headers+5 1 :status=431 | Reset 1 None | Headers+5 3 :status=200,end=/", await _server.ReadAsync("Headers+5 3"));
        Assert.Equal(0, _server.Connection.StreamCount);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(Http2Connection.FrameMax)]
    public async Task Endless_header_block_closes_the_connection(int fragmentLength)
    {
        byte[] frame = Frame(Http2FrameType.Continuation, 0, 1, new byte[fragmentLength]);

        _server.Send([Settings(0), Frame(Http2FrameType.Headers, 0, 1), .. Enumerable.Repeat(frame, (Http2Connection.BlockMax / frame.Length) + 1)]);

        Assert.EndsWith("GoAway 0 EnhanceYourCalm", await _server.ReadAsync("GoAway"));
        Assert.Equal("header block exceeds 262144 bytes", await _server.Ended);
    }

    /// <summary>The trailers echo the path, and the lengths are around the point at which they no longer fit in one frame.</summary>
    [Fact]
    public async Task Large_response_header_block_is_continued()
    {
        for (int length = Http2Connection.PathMax - 12; length <= Http2Connection.PathMax; length++)
        {
            string path = new('p', length);
            int blockLength = 2 + HeaderEncoder.Encode(new HeaderField("end", path)).Length;
            using var server = new ServerUnderTest();

            server.Send([TableSize(0), .. Fragment(HeaderEncoder.Encode(new HeaderField(":path", path)), new Random(length))]);

            string frames = blockLength <= Http2Connection.FrameMax ? "Headers+5" : "Headers+1 1 | Continuation+4";
            Assert.EndsWith($"{frames} 1 table=0,:status=200,end={path}", await server.ReadAsync(frames.Split(' ')[^1]));
        }
    }

    private static byte[] TableSize(int size) => Frame(Http2FrameType.Settings, 0, 0, [0, 1, .. Number(size)]);

    /// <summary>Splits a header block of stream 1 into frames at random. Any frame may be empty, including the first and last.</summary>
    private static List<byte[]> Fragment(ReadOnlySpan<byte> block, Random random, int flags = EndStream)
    {
        List<byte[]> frames = [];
        for (bool isLast = false; !isLast; flags = 0)
        {
            int length = Math.Min(block.Length, random.Next(4) switch { 0 => 0, 1 => Http2Connection.FrameMax, _ => random.Next(5000) });
            isLast = length == block.Length && random.Next(2) == 0;
            Http2FrameType type = frames.Count == 0 ? Http2FrameType.Headers : Http2FrameType.Continuation;
            frames.Add(Frame(type, flags | (isLast ? EndHeaders : 0), 1, block[..length]));
            block = block[length..];
        }

        return frames;
    }
}
