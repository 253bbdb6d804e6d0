using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Grpc;

public sealed class EventCodecTests
{
    private readonly ProtobufWriter _writer = new();

    [Fact]
    public void Recorded_events_round_trip()
    {
        Assert.True(RecordedMessages.Events.Count > 30);
        foreach (byte[] recorded in RecordedMessages.Events)
        {
            SubscriptionEvent value = Assert.IsType<SubscriptionEvent>(EventCodec.Read(recorded.AsSpan(GrpcFrame.HeaderBytes)));
            Assert.NotEqual(EventKind.Unknown, value.Kind);
            byte[] written = GrpcFrame.Encode(_writer, value, EventCodec.Write);
            // Consul servers encode map entries in arbitrary order.
            if (HasMaps(value)) Assert.Equal(recorded.Order(), written.Order());
            else Assert.Equal(recorded, written);
        }
    }

    [Fact]
    public void Recorded_events_decode_to_the_expected_values()
    {
        SubscriptionEvent batch = RecordedMessages.Events.Select(Decode).First(static value => value.Kind == EventKind.Batch);
        Assert.Equal((745UL, 2), (batch.Index, batch.Events.Count));
        Assert.All(batch.Events, static inner => Assert.Equal((745UL, EventKind.Register), (inner.Index, inner.Kind)));
        CheckServiceNode instance = batch.Events[0].Instance!;
        Assert.Equal(("v1", "10.1.0.2", 725UL, 745UL), (instance.Node.Name, instance.Node.Address, instance.Node.CreateIndex, instance.Node.ModifyIndex));
        Assert.Equal(("vec", 80L, new ServiceWeights(1, 1)), (instance.Service.Id, instance.Service.Port, instance.Service.Weights));
        Assert.Equal(["a"], instance.Service.Tags);
        Assert.Same(ServiceProxy.None, instance.Service.Proxy);
        Assert.Null(instance.Service.Meta);
        Assert.Equal(["c critical", "c-vec critical"], instance.Checks.Select(static check => $"{check.CheckId} {check.Status}"));
        Assert.Same(HealthCheckDefinition.None, instance.Checks[0].Definition);
        SubscriptionEvent removed = RecordedMessages.Events.Select(Decode).First(static value => value.Kind == EventKind.Deregister);
        Assert.Equal(("v1", "vec2", 0), (removed.Instance!.Node.Name, removed.Instance.Service.Id, removed.Instance.Checks.Count));
    }

    [Fact]
    public void Every_field_of_an_instance_round_trips()
    {
        CheckServiceNode instance = FullInstance.Create();
        byte[] sent = GrpcFrame.Encode(_writer, SubscriptionEvent.Register(7, instance), EventCodec.Write);
        Assert.Equal(Encode(instance), Encode(Decode(sent).Instance!));
    }

    /// <summary>Servers accept 10,000 nesting levels, so recursing once per level would overflow the stack.</summary>
    [Fact]
    public void Deeply_nested_proxy_config_round_trips()
    {
        object? inner = "core";
        for (int i = 0; i < 4000; i++) inner = i % 3 == 0 ? new List<object?> { 1.5, inner } : new FreeMap([new("a", inner), new("b", null)]);
        var settings = new FreeMap([new("top", inner), new("flag", true)]);
        CheckServiceNode full = FullInstance.Create();
        CheckServiceNode instance = full with { Service = full.Service with { Proxy = full.Service.Proxy with { Config = settings } } };
        byte[] sent = GrpcFrame.Encode(_writer, SubscriptionEvent.Register(7, instance), EventCodec.Write);
        Assert.True(FreeMap.Same(settings, Decode(sent).Instance!.Service.Proxy.Config));
    }

    [Fact]
    public void Corrupt_or_truncated_input_is_decoded_or_rejected()
    {
        var random = new Random(7);
        foreach (byte[] recorded in RecordedMessages.Events)
        {
            for (int round = 0; round < 300; round++)
            {
                byte[] bytes = [.. recorded[GrpcFrame.HeaderBytes..random.Next(GrpcFrame.HeaderBytes, recorded.Length + 1)]];
                for (int i = random.Next(4); i > 0 && bytes.Length > 0; i--) bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
                if (EventCodec.Read(bytes) is not { Kind: not EventKind.Unknown } value) continue;
                Assert.NotNull(EventCodec.Read(GrpcFrame.Encode(_writer, value, EventCodec.Write).AsSpan(GrpcFrame.HeaderBytes)));
            }
        }
    }

    [Fact]
    public void Nested_batches_are_rejected()
    {
        SubscriptionEvent inner = SubscriptionEvent.Batch(1, [SubscriptionEvent.EndOfSnapshot(1)]);
        byte[] sent = GrpcFrame.Encode(_writer, SubscriptionEvent.Batch(1, [inner]), EventCodec.Write);
        Assert.Null(EventCodec.Read(sent.AsSpan(GrpcFrame.HeaderBytes)));
    }

    private static SubscriptionEvent Decode(byte[] message) => EventCodec.Read(message.AsSpan(GrpcFrame.HeaderBytes))!;

    private static bool HasMaps(SubscriptionEvent value) =>
        value.Instance is { } instance && (instance.Node.Meta is not null || instance.Node.TaggedAddresses is not null || instance.Service.Meta is not null);

    private static byte[] Encode(CheckServiceNode instance)
    {
        var output = new System.Buffers.ArrayBufferWriter<byte>();
        CheckServiceNodeCodec.Write(new MsgPackWriter(output), instance);
        return output.WrittenSpan.ToArray();
    }
}
