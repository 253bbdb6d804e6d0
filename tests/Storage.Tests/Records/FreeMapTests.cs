using System.Buffers;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Tests.Records;

/// <summary>Tests free-form config maps, which other servers may have stored with any nesting depth.</summary>
public sealed class FreeMapTests
{
    /// <summary>Deep enough that recursion would overflow any thread's stack.</summary>
    private const int Deep = 300_000;

    [Fact]
    public void Depth_has_no_limit()
    {
        FreeMap map = Nested("end"), other = Nested("other");
        byte[] encoded = Encode(map);
        var reader = new MsgPackReader(encoded);
        FreeMap read = FreeMapCodec.Read(ref reader)!;
        Assert.False(reader.Failed);
        Assert.True(FreeMap.Same(map, read));
        Assert.False(FreeMap.Same(map, other));
        Assert.Equal(encoded, Encode(read));
    }

    [Fact]
    public void Truncated_map_fails_to_decode()
    {
        byte[] encoded = Encode(new FreeMap([new("list", new List<object?> { 1L, new FreeMap([]) }), new("text", "x")]));
        for (int length = 0; length < encoded.Length; length++)
        {
            var reader = new MsgPackReader(encoded.AsSpan(0, length));
            FreeMapCodec.Read(ref reader);
            Assert.True(reader.Failed);
        }
    }

    private static byte[] Encode(FreeMap map)
    {
        var output = new ArrayBufferWriter<byte>();
        FreeMapCodec.Write(new MsgPackWriter(output), map);
        return output.WrittenSpan.ToArray();
    }

    private static FreeMap Nested(string end)
    {
        FreeMap map = new([new("end", end)]);
        for (int i = 0; i < Deep; i += 2) map = new FreeMap([new("a", new List<object?> { map })]);
        return map;
    }
}
