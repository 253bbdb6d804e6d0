using Consul.Fast.Daemon.Cache.Views.Core;
using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Cache;

public sealed class ServiceEventsTests
{
    private readonly ServiceEvents _events = new();

    [Fact]
    public void View_has_no_state_before_the_end_of_the_snapshot()
    {
        Assert.Equal(0UL, _events.Begin());
        Apply(SubscriptionEvent.Register(5, Instance("n2", "web", 1)));
        Apply(SubscriptionEvent.Register(5, Instance("n1", "web", 1)));
        Assert.Null(_events.State);
        Apply(SubscriptionEvent.EndOfSnapshot(7));
        Assert.Equal("7: n1/web=1 n2/web=1", Shown());
    }

    [Fact]
    public void Batch_is_applied_as_a_whole()
    {
        Load(5, Instance("n1", "a", 1), Instance("n1", "b", 1));
        Apply(SubscriptionEvent.Batch(6,
        [
            SubscriptionEvent.Register(6, Instance("n1", "b", 2)),
            SubscriptionEvent.Deregister(6, "N1", Instance("n1", "a", 1).Service),
            SubscriptionEvent.Register(6, Instance("n0", "c", 2)),
        ]));
        Assert.Equal("6: n0/c=2 n1/b=2", Shown());
    }

    [Fact]
    public void Resumed_subscription_continues_or_takes_a_new_snapshot_without_a_gap()
    {
        Load(5, Instance("n1", "web", 1));
        Assert.Equal(5UL, _events.Begin());
        Apply(SubscriptionEvent.Register(6, Instance("n2", "web", 1)));
        Assert.Equal(6UL, _events.Begin());
        Apply(SubscriptionEvent.NewSnapshotToFollow());
        Apply(SubscriptionEvent.Register(3, Instance("n3", "web", 1)));
        Assert.Equal("6: n1/web=1 n2/web=1", Shown());
        Apply(SubscriptionEvent.EndOfSnapshot(3));
        Assert.Equal("3: n3/web=1", Shown());
    }

    [Fact]
    public void Out_of_sequence_events_are_rejected()
    {
        Load(5, Instance("n1", "web", 1));
        Assert.False(_events.Apply(SubscriptionEvent.EndOfSnapshot(6)));
        Assert.False(_events.Apply(SubscriptionEvent.NewSnapshotToFollow()));
        Assert.False(_events.Apply(SubscriptionEvent.Batch(6, [SubscriptionEvent.EndOfSnapshot(6)])));
        Apply(new SubscriptionEvent(6, EventKind.Unknown));
        Assert.Equal("5: n1/web=1", Shown());
        _events.Reset();
        Assert.Null(_events.State);
        Assert.Equal(0UL, _events.Begin());
    }

    /// <summary>
    /// A reference server changes instances at random, singly and in batches, while the subscription disconnects, resumes, gets new
    /// snapshots and is reset. After each step the view must equal the server's state.
    /// </summary>
    [Fact]
    public void View_tracks_any_sequence_of_events()
    {
        for (int seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            var view = new ServiceEvents();
            var truth = new Dictionary<(string Node, string Id), int>();
            ulong index = 10;
            Snapshot(view.Begin() > 0);
            for (int step = 0; step < 60; step++)
            {
                index += (ulong)random.Next(1, 4);
                SubscriptionEvent[] changes = [.. Enumerable.Range(0, random.Next(1, 5)).Select(_ => Change())];
                if (random.Next(8) > 0)
                {
                    Assert.True(view.Apply(changes.Length == 1 ? changes[0] : SubscriptionEvent.Batch(index, changes)), $"seed {seed}");
                }
                else
                {
                    // The subscriber missed these changes.
                    if (random.Next(3) == 0) view.Reset();
                    Snapshot(view.Begin() > 0);
                }

                Assert.Equal($"{index}: {Text(truth)}", Shown(view));
            }

            SubscriptionEvent Change()
            {
                (string node, string id) = ($"n{random.Next(5)}", $"s{random.Next(3)}");
                if (random.Next(3) == 0 && truth.Remove((node, id)))
                    return SubscriptionEvent.Deregister(index, node, Instance(node, id, 0).Service);
                truth[(node, id)] = random.Next(100);
                return SubscriptionEvent.Register(index, Instance(node, id, truth[(node, id)]));
            }

            void Snapshot(bool isResumed)
            {
                if (isResumed) Assert.True(view.Apply(SubscriptionEvent.NewSnapshotToFollow()));
                foreach (((string node, string id), int port) in truth.OrderBy(_ => random.Next()))
                    Assert.True(view.Apply(SubscriptionEvent.Register(index, Instance(node, id, port))));
                Assert.True(view.Apply(SubscriptionEvent.EndOfSnapshot(index)));
            }
        }
    }

    internal static CheckServiceNode Instance(string node, string id, int port, string service = "web") =>
        new(new Node { Name = node, Address = "10.0.0.1" }, new NodeService { Id = id, Service = service, Port = port }, []);

    private static string Text(Dictionary<(string Node, string Id), int> instances) => string.Join(' ', instances
        .OrderBy(static each => each.Key.Node, StringComparer.Ordinal).ThenBy(static each => each.Key.Id, StringComparer.Ordinal)
        .Select(static each => $"{each.Key.Node}/{each.Key.Id}={each.Value}"));

    private static string Shown(ServiceEvents events) => $"{events.State!.Index}: " + string.Join(
        ' ', events.State.Instances.Select(static each => $"{each.Node.Name}/{each.Service.Id}={each.Service.Port}"));

    private string Shown() => Shown(_events);

    private void Apply(SubscriptionEvent next) => Assert.True(_events.Apply(next));

    private void Load(ulong index, params CheckServiceNode[] instances)
    {
        _events.Begin();
        foreach (CheckServiceNode instance in instances) Apply(SubscriptionEvent.Register(index, instance));
        Apply(SubscriptionEvent.EndOfSnapshot(index));
    }
}
