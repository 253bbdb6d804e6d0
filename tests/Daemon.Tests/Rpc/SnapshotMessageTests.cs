using System.Buffers;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Daemon.Tests.Rpc;

/// <summary>Tests the snapshot RPC messages that accompany an archive, as recorded from a Consul server and its caller.</summary>
public sealed class SnapshotMessageTests
{
    [Theory]
    [InlineData("C", 4)]
    [InlineData("S", 4)]
    public void Recorded_messages_round_trip(string from, int count)
    {
        byte[][] recorded = Recorded(from);
        Assert.Equal(count, recorded.Length);
        foreach (byte[] message in recorded)
        {
            var reader = new MsgPackReader(message);
            var output = new ArrayBufferWriter<byte>();
            if (from == "C") SnapshotRequestCodec.Write(new MsgPackWriter(output), SnapshotRequestCodec.Read(ref reader));
            else SnapshotResponseCodec.WriteReply(new MsgPackWriter(output), SnapshotResponseCodec.ReadReply(ref reader));
            Assert.False(reader.Failed);
            Assert.Equal(message, output.WrittenSpan.ToArray());
        }
    }

    [Fact]
    public void Recorded_errors_are_results() => Assert.Equal(
        ["No path to datacenter", "failed to decompress snapshot: unexpected EOF", null, null],
        Recorded("S").Select(static message =>
        {
            var reader = new MsgPackReader(message);
            return SnapshotResponse.GetResult(SnapshotResponseCodec.ReadReply(ref reader)).Error;
        }));

    private static byte[][] Recorded(string side) =>
    [
        .. from line in File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "Vectors", "snapshots.txt"))
           let words = line.Split(' ')
           where words[0] == "M" && words[1] == side
           select Convert.FromHexString(words[3]),
    ];
}
