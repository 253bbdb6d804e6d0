using System.Text;
using Consul.Fast.Net.Http2;

namespace Consul.Fast.Net.Tests.Http2;

/// <summary>Decodes HPACK header blocks written by third-party encoders.</summary>
public sealed class HeaderDecoderTests
{
    /// <summary>The request headers of a real Consul client agent.</summary>
    internal const string Recorded =
        "8386459f6116c6825868cabee48d25bd38ea98bbad8d04b0d5a4c7a98dd6c6825868cb4187416cee5b1790815f8b1d75d0620d263d4c4d65647a8a9acac8b4c7"
        + "602b89b5c340027465864d833505b11f";

    [Fact]
    public void Client_agent_request_is_decoded()
    {
        var decoder = new HeaderDecoder();
        Assert.Equal(
            ":method=POST :scheme=http :path=/subscribe.StateChangeSubscription/Subscribe :authority=server.dc1 "
            + "content-type=application/grpc user-agent=grpc-go/1.25.1 te=trailers",
            Decode(decoder, Recorded));
        // Later blocks refer to dynamic table entries by index, newest first.
        Assert.Equal(":method=POST te=trailers user-agent=grpc-go/1.25.1", Decode(decoder, "83bebf"));
    }

    /// <summary>Each connection has its own dynamic table, which is resized occasionally.</summary>
    [Fact]
    public void Third_party_header_blocks_are_decoded()
    {
        var decoder = new HeaderDecoder();
        int blocks = 0;
        foreach (string line in File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Vectors", "http2-headers.txt")))
        {
            if (line == "connection")
            {
                decoder = new HeaderDecoder();
                continue;
            }

            string[] parts = line.Split(' ');
            Assert.Equal(string.Join(" ", parts[1..].Select(Plain)), Decode(decoder, parts[0]));
            blocks++;
        }

        Assert.Equal(48, blocks);
    }

    [Fact]
    public void Encoded_headers_round_trip()
    {
        string text = new('x', 300);
        byte[] block = HeaderEncoder.EncodeResponse(
            new HeaderField("content-type", "application/grpc"), new HeaderField("grpc-message", text));
        Assert.Equal($":status=200 content-type=application/grpc grpc-message={text}", Decode(new HeaderDecoder(), Convert.ToHexString(block)));
    }

    [Theory]
    [InlineData("80")] // Index 0.
    [InlineData("be")] // The dynamic table is empty.
    [InlineData("3fe21f")] // A table of 4097 bytes.
    [InlineData("8320")] // A table size update after a field.
    [InlineData("0005")] // A truncated string.
    [InlineData("00")]
    [InlineData("ffffffffffffff")] // An unterminated integer.
    [InlineData("00017881ff00")] // A full byte of Huffman padding.
    [InlineData("0001788100")] // A truncated Huffman symbol.
    [InlineData("00017884ffffffff")] // The EOS symbol.
    public void Malformed_block_is_rejected(string hex) =>
        Assert.Equal(HeaderBlockResult.Malformed, new HeaderDecoder().Decode(Convert.FromHexString(hex), []));

    [Fact]
    public void Decoded_header_list_size_is_limited()
    {
        // One 4000-byte dynamic table entry, referenced repeatedly.
        byte[] retained = [0x40, 1, (byte)'x', 0x7f, 0xa1, 0x1e, .. new byte[4000]];
        Assert.Equal(HeaderBlockResult.Decoded, new HeaderDecoder().Decode([.. retained, 0xbe], []));
        var fields = new List<HeaderField>();
        Assert.Equal(HeaderBlockResult.TooLarge, new HeaderDecoder().Decode([.. retained, .. Enumerable.Repeat((byte)0xbe, 100)], fields));
        Assert.Equal(HeaderDecoder.ListMax / HeaderTable.GetSize(fields[0]), fields.Count);
    }

    [Fact]
    public void Arbitrary_bytes_never_throw()
    {
        byte[] recorded = Convert.FromHexString(Recorded);
        for (int seed = 0; seed < 20_000; seed++)
        {
            var random = new Random(seed);
            var decoder = new HeaderDecoder();
            for (int block = 0; block < 3; block++)
            {
                byte[] bytes = random.Next(2) == 0 ? [.. recorded] : new byte[random.Next(60)];
                if (bytes.Length < recorded.Length) random.NextBytes(bytes);
                for (int i = random.Next(4); i > 0 && bytes.Length > 0; i--) bytes[random.Next(bytes.Length)] ^= (byte)(1 << random.Next(8));
                var fields = new List<HeaderField>();
                if (decoder.Decode(bytes, fields) == HeaderBlockResult.Malformed) break;
                Assert.True(fields.Sum(static field => HeaderTable.GetSize(field)) <= HeaderDecoder.ListMax, $"seed {seed}");
            }
        }
    }

    private static string Decode(HeaderDecoder decoder, string hex)
    {
        var fields = new List<HeaderField>();
        Assert.True(decoder.Decode(Convert.FromHexString(hex), fields) == HeaderBlockResult.Decoded, hex);
        return string.Join(" ", fields.Select(static field => $"{field.Name}={field.Value}"));
    }

    private static string Plain(string field) =>
        string.Join("=", field.Split('=').Select(static hex => Encoding.Latin1.GetString(Convert.FromHexString(hex))));
}
