using System.Buffers;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Daemon.Server.Subscriptions;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Tests.Grpc;

/// <summary>
/// Applies random catalog changes while subscribers connect, lag, disconnect and resume. Every view must converge to the state store's
/// query result.
/// </summary>
public sealed class SubscriptionPropertyTests
{
    private static readonly string[] Services = ["a", "b", "c"];
    private static readonly string[] Statuses = [CheckStatus.Passing, CheckStatus.Warning, CheckStatus.Critical];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Every_view_converges_to_the_state_store(int seed)
    {
        using var timers = new TimerWheel();
        var store = new StateStore(new WatchHub(timers), TimeProvider.System);
        var publisher = new EventPublisher(store);
        var random = new Random(seed);
        using var stop = new CancellationTokenSource();
        SubscribedView[] views =
        [
            .. Enumerable.Range(0, 24).Select(i => new SubscribedView(
                publisher, i % 4 == 3 ? SubscriptionTopic.ServiceHealthConnect : SubscriptionTopic.ServiceHealth,
                Services[i % Services.Length], random.Next())),
        ];
        Task[] running = [.. views.Select(view => Task.Run(() => view.RunAsync(stop.Token)))];
        ulong index = 1;
        for (int step = 0; step < 3000; step++)
        {
            IStateCapture? earlier = step % 1000 == 700 ? store.Capture() : null;
            LogEntry[] batch = [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => new LogEntry(++index, 1, EntryType.Command, Change(random)))];
            store.Apply(batch, new object?[batch.Length]);
            if (earlier is not null) store.Replace(earlier);
            if (step % 50 == 0) await Task.Delay(1);
        }

        foreach (SubscribedView view in views)
        {
            IReadOnlyList<CheckServiceNode> expected = view.Topic == SubscriptionTopic.ServiceHealth
                ? store.Current.CheckServiceNodes(view.Service, null).Value
                : store.Current.CheckConnectServiceNodes(view.Service, null).Value;
            string wanted = SubscribedView.Describe(expected);
            await Until.True(() => view.Text == wanted, () => $"the view to be\n{wanted}\ninstead of\n{view.Text}");
        }

        await stop.CancelAsync();
        await Task.WhenAll(running);
        Assert.Equal(0, publisher.Services);
        Assert.Contains(views, static view => view.Resumed > 0);
        Assert.Contains(views, static view => view.Aborted > 0);
    }

    private static byte[] Change(Random random)
    {
        var output = new ArrayBufferWriter<byte>();
        string node = "n" + random.Next(4), id = "s" + random.Next(4);
        if (random.Next(4) == 0)
        {
            CommandCodec.Encode(new DeregisterRequest { Node = node, ServiceId = random.Next(8) == 0 ? "" : id }, output);
            return output.WrittenSpan.ToArray();
        }

        string service = Services[random.Next(Services.Length)];
        bool isProxy = random.Next(3) == 0;
        CommandCodec.Encode(
            new RegisterRequest
            {
                Node = node,
                Address = "10.0.0." + random.Next(3),
                Service = new NodeService
                {
                    Id = id,
                    Service = isProxy ? "proxy" : service,
                    Port = random.Next(3),
                    Kind = isProxy ? ServiceKinds.ConnectProxy : "",
                    Proxy = isProxy ? new ServiceProxy { DestinationServiceName = service } : ServiceProxy.None,
                },
                Check = new HealthCheck
                {
                    Node = node,
                    CheckId = "c" + random.Next(3),
                    ServiceId = random.Next(2) == 0 ? id : "",
                    Status = Statuses[random.Next(Statuses.Length)],
                },
            },
            output);
        return output.WrittenSpan.ToArray();
    }
}
