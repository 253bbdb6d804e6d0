using System.Threading.Channels;
using Consul.Fast.Consensus;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Admission;

/// <summary>
/// The background work that keeps clusters apart: it records members, confirms unknown Raft peers, retries rejected servers and
/// reports the fence in the log. Started once, disposed once.
/// </summary>
/// <param name="reconcile">Makes the leader add a member.</param>
internal sealed class ClusterGuard(
    IConsensus consensus, MemberHistory history, ServerAdmission admission, RaftPeerPolicy peers, ServerFence fence,
    Action<Member> reconcile, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(5);

    private readonly Channel<bool> _wake =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private readonly BackgroundTask _task = new("cluster guard", time, logger);
    private ITimer? _timer;
    private string? _previousReason;
    private string? _loggedReason;

    public void Start()
    {
        peers.UnknownPeerSeen += Wake;
        _timer = time.CreateTimer(_ => OnTick(), null, s_interval, s_interval);
        _task.StartOnThreadPool(RunAsync);
    }

    /// <summary>Handles a server joining, changing or failing. Does not block.</summary>
    public void OnServerEvent()
    {
        // Record synchronously, because the leader may remove a failed server from the configuration within milliseconds.
        history.Record(consensus.Configuration.Configuration);
        Wake();
    }

    public async ValueTask DisposeAsync()
    {
        if (_timer is not null) await _timer.DisposeAsync();
        await _task.StopAsync();
        await history.Flushed;
    }

    private void Wake() => _wake.Writer.TryWrite(true);

    /// <summary>Logs a fence that has lasted for an interval. A recovery briefly fences the survivor that changes its ID last.</summary>
    private void OnTick()
    {
        string? reason = fence.Reason;
        if (reason == _previousReason && reason != _loggedReason)
        {
            if (reason is null) AdmissionLog.Unfenced(logger);
            else AdmissionLog.Fenced(logger, reason);
            _loggedReason = reason;
        }

        _previousReason = reason;
        OnServerEvent();
    }

    private async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            await _wake.Reader.ReadAsync(stop);
            await peers.ConfirmPeersAsync(stop);
            foreach (Member member in await admission.RetryRejectedAsync(stop)) reconcile(member);
        }
    }
}
