using System.Net;
using System.Threading.Channels;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// Flood-joins the local datacenter's servers into the WAN pool, so that operators only need to join one server per datacenter. Runs when a
/// server joins the LAN pool, and every minute. Also warns about servers of another cluster with the same datacenter name.
/// </summary>
internal sealed class WanFlooder(IGossipPool lan, IGossipPool wan, string datacenter, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(60);

    private readonly Channel<bool> _wake = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite, SingleReader = true });
    private readonly DuplicateDatacenterDetector _namesakes = new(datacenter);
    private readonly long _start = time.GetTimestamp();
    private readonly BackgroundTask _task = new("WAN flooding", time, logger);

    public void Start() => _task.StartOnThreadPool(RunAsync);

    /// <summary>Triggers a flood join when a server joins the LAN pool. Does not block.</summary>
    public void OnMemberEvent(MemberEvent memberEvent)
    {
        if (memberEvent.Kind != MemberEventKind.Join || !ServerTags.TryRead(memberEvent.Member, out ServerTags server)) return;
        if (server.Segment.Length == 0) _wake.Writer.TryWrite(true);
    }

    public ValueTask DisposeAsync() => _task.StopAsync();

    /// <summary>Returns the live servers in the LAN pool that are missing from the WAN pool.</summary>
    internal static List<JoinAddress> Missing(IReadOnlyList<Member> lan, IReadOnlyList<Member> wan, string datacenter)
    {
        var known = new HashSet<string>(StringComparer.Ordinal);
        foreach (Member member in wan)
        {
            if (ServerTags.TryRead(member, out ServerTags server) && server.Datacenter == datacenter) known.Add(server.ShortName);
        }

        List<JoinAddress> missing = [];
        foreach (Member member in lan)
        {
            if (member.Status != MemberStatus.Alive || !ServerTags.TryRead(member, out ServerTags server)) continue;
            if (known.Contains(server.Name) || server.WanJoinPort is <= 0 or > IPEndPoint.MaxPort) continue;
            missing.Add(new JoinAddress(new IPEndPoint(server.Address.Address, server.WanJoinPort), $"{server.Name}.{server.Datacenter}"));
        }

        return missing;
    }

    private async Task RunAsync(CancellationToken stop)
    {
        try
        {
            while (true)
            {
                await WaitAsync(stop);
                foreach (JoinAddress address in Missing(lan.Members.Servers, wan.Members, datacenter)) await JoinAsync(address);
                foreach (ServerTags server in _namesakes.Find(lan.Members.Servers, wan.Members, time.GetElapsedTime(_start)))
                    PoolLog.DuplicateServerName(logger, server.ToString(), datacenter);
            }
        }
        catch (OperationCanceledException)
        {
            // The agent or its pool is shutting down.
        }
    }

    private async Task WaitAsync(CancellationToken stop)
    {
        using var timeout = new CancellationTokenSource(s_interval, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stop);
        try
        {
            await _wake.Reader.ReadAsync(either.Token);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            // The interval has elapsed.
        }
    }

    private async Task JoinAsync(JoinAddress address)
    {
        JoinReport report = await wan.JoinAsync([address]);
        if (report.Joined > 0) PoolLog.FloodJoined(logger, address.Node!, address.Address);
        else PoolLog.FloodJoinFailed(logger, address.Node!, address.Address, report.Failures is [var first, ..] ? first.Reason : "");
    }
}
