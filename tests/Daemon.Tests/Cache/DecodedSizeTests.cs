using System.Buffers;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Cache;

public sealed class DecodedSizeTests
{
    [Fact]
    public Task Estimate_covers_the_measured_memory_and_is_less_than_twice_as_much() => OwnProcess.RunAsync(static () =>
    {
        (int Tags, int Pairs, int Output)[] shapes = [(0, 0, 0), (3, 3, 100), (20, 20, 0), (64, 0, 0), (0, 64, 0), (0, 0, 100_000)];
        Assert.All(shapes, static shape =>
        {
            CheckServiceNode instance = CreateInstance(shape.Tags, shape.Pairs, shape.Output);
            var encoded = new ArrayBufferWriter<byte>();
            CheckServiceNodeCodec.Write(new MsgPackWriter(encoded), instance);
            long measured = MeasureDecoded(encoded.WrittenSpan);

            Assert.InRange(DecodedSize.Estimate(CheckServiceNodeCodec.Write, instance), measured * 0.99, measured * 2);
            Assert.InRange(measured, 1, encoded.WrittenCount * MemoryBudget.DecodedPerEncodedByte);
        });
        return Task.CompletedTask;
    });

    private static long MeasureDecoded(ReadOnlySpan<byte> encoded)
    {
        var copies = new CheckServiceNode[1 + (2_000_000 / encoded.Length)];
        long before = OwnProcess.Held();
        for (int i = 0; i < copies.Length; i++)
        {
            var reader = new MsgPackReader(encoded);
            copies[i] = CheckServiceNodeCodec.Read(ref reader);
        }

        long held = OwnProcess.Held() - before;
        GC.KeepAlive(copies);
        return held / copies.Length;
    }

    private static CheckServiceNode CreateInstance(int tags, int pairs, int output)
    {
        var meta = SortedMap<string>.Create(Enumerable.Range(0, pairs).Select(static i => KeyValuePair.Create($"k{i}", $"v{i}")));
        string[] names = [.. Enumerable.Range(0, tags).Select(static i => $"t{i}")];
        return new CheckServiceNode(
            new Node { Id = Guid.Empty.ToString(), Name = "node-1", Address = "192.0.2.1", Datacenter = "dc1", Meta = meta },
            new NodeService { Id = "web-1", Service = "web", Port = 80, Tags = names, Meta = meta, Weights = new(3, 1) },
            [
                new HealthCheck
                {
                    Node = "node-1",
                    CheckId = "service:web-1",
                    Name = "ready",
                    Status = CheckStatus.Passing,
                    Output = new string('x', output),
                    ServiceId = "web-1",
                    ServiceName = "web",
                    ServiceTags = names,
                },
            ]);
    }
}
