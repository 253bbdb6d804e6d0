using System.Diagnostics;
using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Net.Protobuf;

namespace Consul.Fast.Perf.Load;

/// <summary>One subscription on its own connection. It counts messages without decoding them.</summary>
internal sealed class SubscriberConnection(GrpcConnection connection, int initialMessages) : IDisposable
{
    private TaskCompletionSource<long> _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _awaited = initialMessages;

    /// <summary>Subscribes and waits for the initial messages.</summary>
    public static async Task<SubscriberConnection> OpenAsync(string host, int port, string service, int messages)
    {
        var subscriber = new SubscriberConnection(await GrpcConnection.OpenAsync(host, port, prefix: [8]), messages);
        _ = subscriber.SubscribeAsync(service);
        await subscriber._reached.Task;
        return subscriber;
    }

    /// <summary>Returns the timestamp at which the next event arrives.</summary>
    public Task<long> NextAsync()
    {
        _reached = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        _awaited = 1;
        return _reached.Task;
    }

    public void Dispose() => connection.Dispose();

    private async Task SubscribeAsync(string service)
    {
        var wanted = new SubscribeRequest(SubscriptionTopic.ServiceHealth, service, Datacenter: "dc1");
        byte[] request = GrpcFrame.Encode(new ProtobufWriter(), wanted, SubscribeRequest.Write);
        GrpcStatus status = await connection.CallAsync("/subscribe.StateChangeSubscription/Subscribe", request, isLast: true, Count);
        _reached.TrySetException(new IOException($"The subscription has ended: {status}"));
    }

    private byte[] Count(ReadOnlySpan<byte> message)
    {
        if (--_awaited == 0) _reached.TrySetResult(Stopwatch.GetTimestamp());
        return [];
    }
}
