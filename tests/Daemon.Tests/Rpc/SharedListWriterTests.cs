using System.Buffers;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Rpc;

public sealed class SharedListWriterTests
{
    private static readonly Node[] s_nodes = [new() { Name = "a" }, new() { Name = "b" }, new() { Name = "a", Address = "10.0.0.1" }];

    [Fact]
    public void Each_list_is_encoded_correctly_regardless_of_earlier_lists()
    {
        var shared = new SharedListWriter<Node>(NodeCodec.Write);
        var random = new Random(1);
        for (int i = 0; i < 5000; i++)
        {
            Node[] rows = [.. random.GetItems(s_nodes, random.Next(1, 3))];
            ArrayBufferWriter<byte> expected = new(), written = new();
            MsgPackCollections.WriteList(new MsgPackWriter(expected), rows, NodeCodec.Write);
            shared.Write(new MsgPackWriter(written), rows);
            Assert.Equal(expected.WrittenSpan, written.WrittenSpan);
        }
    }

    [Fact]
    public void Frequently_requested_rows_are_rarely_encoded_again()
    {
        int encoded = 0;
        var shared = new SharedListWriter<Node>((writer, node) =>
        {
            encoded++;
            NodeCodec.Write(writer, node);
        });
        var output = new ArrayBufferWriter<byte>();
        for (int i = 0; i < 1000; i++) shared.Write(new MsgPackWriter(output), [s_nodes[0]]);

        // The rows are encoded twice, plus twice more after each GC caused by other tests.
        Assert.InRange(encoded, 2, 100);
    }
}
