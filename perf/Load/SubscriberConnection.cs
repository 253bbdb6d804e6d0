using System.Diagnostics;
using Consul.Fast.Daemon.Streaming.Wire;
using Consul.Fast.Net.Protobuf;

namespace Consul.Fast.Perf.Load;

/// <summary>One subscription. It counts messages without decoding them.</summary>
internal sealed class SubscriberConnection : GrpcConnection
{
    private TaskCompletionSource<long> _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _awaited;
    private int _headCount;
    private uint _length;

    /// <summary>Subscribes and waits for the initial messages.</summary>
    public static async Task<SubscriberConnection> OpenAsync(string host, int port, string service, int messages)
    {
        var connection = new SubscriberConnection { _awaited = messages };
        var wanted = new SubscribeRequest(SubscriptionTopic.ServiceHealth, service, Datacenter: "dc1");
        byte[] request = GrpcFrame.Encode(new ProtobufWriter(), wanted, SubscribeRequest.Write);
        await connection.StartAsync(host, port, prefix: [8], "/subscribe.StateChangeSubscription/Subscribe", request, isLast: true);
        await connection._reached.Task;
        return connection;
    }

    /// <summary>Returns the timestamp at which the next event arrives.</summary>
    public Task<long> NextAsync()
    {
        _reached = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        _awaited = 1;
        return _reached.Task;
    }

    protected override void Fail(Exception exception) => _reached.TrySetException(exception);

    protected override byte[] Receive(ReadOnlySpan<byte> data)
    {
        while (!data.IsEmpty)
        {
            if (_headCount < GrpcFrame.HeaderBytes)
            {
                _length = _headCount == 0 ? 0 : (_length << 8) | data[0];
                _headCount++;
                data = data[1..];
                continue;
            }

            int part = (int)Math.Min(_length, (uint)data.Length);
            data = data[part..];
            _length -= (uint)part;
            if (_length > 0) continue;
            _headCount = 0;
            if (--_awaited == 0) _reached.TrySetResult(Stopwatch.GetTimestamp());
        }

        return [];
    }
}
