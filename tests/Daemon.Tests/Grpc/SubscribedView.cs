using System.Buffers;
using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Server.Subscriptions;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Grpc;

/// <summary>
/// Models an agent's materialized view of a service. The view retains its state when it loses the connection, and resubscribes with its
/// last index.
/// </summary>
internal sealed class SubscribedView(EventPublisher publisher, SubscriptionTopic topic, string service, int seed)
{
    private readonly Random _random = new(seed);
    private readonly SortedDictionary<string, CheckServiceNode> _instances = new(StringComparer.Ordinal);
    private readonly List<SubscriptionEvent> _pending = [];
    private ulong _index;
    private bool _isInSnapshot;
    private volatile string _text = "none";

    public SubscriptionTopic Topic => topic;

    public string Service => service;

    public string Text => _text;

    public int Resumed { get; private set; }

    public int Aborted { get; private set; }

    public static string Describe(IEnumerable<CheckServiceNode> instances) => string.Join('\n', instances
        .OrderBy(GetKey, StringComparer.Ordinal)
        .Select(static one => $"{GetKey(one)} {one.Node.Address} {one.Service.Port} {one.Service.ModifyIndex} "
            + string.Join(' ', one.Checks.Select(static check => $"{check.CheckId}={check.Status}@{check.ModifyIndex}"))));

    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            using EventSubscription subscription = publisher.Subscribe(topic, service, _index, peer: "");
            await using CancellationTokenRegistration end = stop.UnsafeRegister(static state => ((EventSubscription)state!).End(), subscription);
            _pending.Clear();
            _isInSnapshot = _index == 0;
            bool isResumed = _index > 0;
            int timeout = _random.Next(1, 200);
            do
            {
                while (timeout > 0 && subscription.Take() is { } messages)
                {
                    Read(messages, ref isResumed);
                    timeout--;
                    // A subscriber that lags far enough must restart from a new snapshot.
                    if (_random.Next(100) == 0) await Task.Delay(_random.Next(30), CancellationToken.None);
                }
            }
            while (timeout > 0 && await subscription.WaitAsync());
            if (timeout == 0 || stop.IsCancellationRequested) continue;
            Aborted++;
            Clear();
        }
    }

    private static string GetKey(CheckServiceNode instance) => $"{instance.Node.Name}/{instance.Service.Id}";

    private void Read(byte[] messages, ref bool isResumed)
    {
        var rest = new ReadOnlySequence<byte>(messages);
        while (GrpcFrame.TryRead(ref rest, int.MaxValue, out ReadOnlySequence<byte> message, out _) == GrpcFrameStatus.Message)
        {
            SubscriptionEvent next = EventCodec.Read(message.ToArray())!;
            if (next.Kind == EventKind.NewSnapshotToFollow)
            {
                Assert.True(isResumed);
                Clear();
                _isInSnapshot = true;
            }
            else if (_isInSnapshot && next.Kind != EventKind.EndOfSnapshot)
            {
                _pending.Add(next);
            }
            else
            {
                if (isResumed && !_isInSnapshot) Resumed++;
                foreach (SubscriptionEvent waiting in _pending) Apply(waiting);
                Apply(next);
                _pending.Clear();
                _isInSnapshot = false;
                _index = next.Index;
                _text = Describe(_instances.Values);
            }

            isResumed = false;
        }

        Assert.Equal(0, rest.Length);
    }

    private void Apply(SubscriptionEvent next)
    {
        foreach (SubscriptionEvent inner in next.Events) Apply(inner);
        if (next.Kind == EventKind.Register) _instances[GetKey(next.Instance!)] = next.Instance!;
        else if (next.Kind == EventKind.Deregister) Assert.True(_instances.Remove(GetKey(next.Instance!)));
    }

    private void Clear()
    {
        _instances.Clear();
        _pending.Clear();
        _index = 0;
    }
}
