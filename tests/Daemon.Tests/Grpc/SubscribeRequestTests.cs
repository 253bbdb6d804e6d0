using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Net.Protobuf;

namespace Consul.Fast.Daemon.Tests.Grpc;

public sealed class SubscribeRequestTests
{
    private readonly ProtobufWriter _writer = new();

    [Fact]
    public void Recorded_requests_round_trip()
    {
        int count = 0;
        foreach (byte[] recorded in RecordedMessages.Requests)
        {
            if (SubscribeRequest.Read(recorded.AsSpan(GrpcFrame.HeaderBytes)) is not { } request) continue;
            Assert.Equal(recorded, GrpcFrame.Encode(_writer, request, SubscribeRequest.Write));
            count++;
        }

        // All requests decode except the deliberately invalid one.
        Assert.Equal(RecordedMessages.Requests.Count - 1, count);
    }

    [Fact]
    public void Peer_is_read_from_a_request_without_a_subject()
    {
        _writer.Clear();
        _writer.WriteText(2, "web");
        _writer.WriteText(8, "other");
        Assert.Equal("other", SubscribeRequest.Read(_writer.Written)!.PeerName);
    }

    [Fact]
    public void Service_name_is_read_from_the_subject_sent_by_newer_agents()
    {
        _writer.Clear();
        _writer.WriteInt32(1, 1);
        int subject = _writer.Begin(10);
        _writer.WriteText(1, "web");
        _writer.WriteText(2, "default");
        _writer.WriteText(4, "other");
        _writer.End(subject);
        var request = SubscribeRequest.Read(_writer.Written);
        Assert.Equal(new SubscribeRequest(SubscriptionTopic.ServiceHealth, "web") { PeerName = "other" }, request);
    }
}
