using System.Globalization;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <summary>Reports gossip pool events and statistics under the metric names that Serf and memberlist use.</summary>
internal sealed class PoolMetrics(IMetrics metrics, TimeProvider time)
{
    /// <summary>Samples twice per metrics interval.</summary>
    private static readonly TimeSpan WatchInterval = TimeSpan.FromSeconds(5);

    public void OnMemberEvent(MemberEvent memberEvent)
    {
        string? name = memberEvent.Kind switch
        {
            MemberEventKind.Join => "serf.member.join",
            MemberEventKind.Leave => "serf.member.left",
            MemberEventKind.Failed => "serf.member.failed",
            MemberEventKind.Update => "serf.member.update",
            _ => null,
        };
        if (name is not null) metrics.IncrCounter(name);
    }

    public void OnUserEvent(UserPoolEvent fired) => metrics.IncrCounter("serf.events");

    /// <summary>Polls the pools' statistics until the pools stop.</summary>
    public void Watch(IGossipPool lan, IGossipPool? wan, ILogger logger) =>
        _ = BackgroundTask.SuperviseAsync("gossip metrics", _ => PollAsync(lan, wan), time, logger, CancellationToken.None);

    private async Task PollAsync(IGossipPool lan, IGossipPool? wan)
    {
        (long Sent, long Received) before = default;
        try
        {
            while (true)
            {
                IReadOnlyDictionary<string, string> figures = await lan.StatisticsAsync();
                // The health score is reported for the LAN pool only.
                metrics.SetGauge("memberlist.health.score", Number(figures, "health_score"));
                ReportQueues(figures);
                if (wan is not null) ReportQueues(await wan.StatisticsAsync());
                (long Sent, long Received) now = (
                    lan.Traffic.SentBytes + (wan?.Traffic.SentBytes ?? 0), lan.Traffic.ReceivedBytes + (wan?.Traffic.ReceivedBytes ?? 0));
                metrics.IncrCounter("memberlist.udp.sent", now.Sent - before.Sent);
                metrics.IncrCounter("memberlist.udp.received", now.Received - before.Received);
                before = now;
                await Task.Delay(WatchInterval, time);
            }
        }
        catch (OperationCanceledException)
        {
            // The agent is shutting down.
        }
    }

    private void ReportQueues(IReadOnlyDictionary<string, string> figures)
    {
        metrics.AddSample("serf.queue.Event", Number(figures, "event_queue"));
        metrics.AddSample("serf.queue.Intent", Number(figures, "intent_queue"));
        metrics.AddSample("serf.queue.Query", Number(figures, "query_queue"));
    }

    private static double Number(IReadOnlyDictionary<string, string> figures, string name) =>
        double.Parse(figures[name], CultureInfo.InvariantCulture);
}
