using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Server.Peering.Core;
using Consul.Fast.Daemon.Server.Peering.Wire;
using Consul.Fast.Net;
using Consul.Fast.Net.Tls;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>Opens the streams of a dialer with one secret. Not thread safe.</summary>
internal sealed class PeeringDialer(PeerContext context, PeeringLink link, string secret)
{
    /// <summary>Clients expect the state <c>ESTABLISHING</c> immediately after they have established a peering.</summary>
    private static readonly TimeSpan s_firstDelay = TimeSpan.FromMilliseconds(250);

    private readonly RedialPlan _plan = new();
    private readonly LogThrottle _failureLog = LogThrottle.OnChange(context.Time);
    private Failure? _worst;

    public string Secret => secret;

    public TimeSpan NextAttemptAt { get; private set; } = context.Now + s_firstDelay;

    /// <summary>Completes when the last connection is closed, which may take a few seconds after a deletion.</summary>
    public Task Closed { get; private set; } = Task.CompletedTask;

    /// <summary>Dials the next address, and runs the stream until it ends.</summary>
    public async Task AttemptAsync(ClusterPeering peering, CancellationToken leadership)
    {
        string address = _plan.Next(PeerRoutes.FindLocalGateways(context.State), peering.DialedAddresses);
        (PeerCall? call, string? error) = await PeerCall.DialAsync(context, peering, address, PeerMessageCodec.StreamPath, leadership);
        if (call is not null) await StreamAsync(peering, call, address, leadership);
        else if (!leadership.IsCancellationRequested) Record(peering, new Failure(DialOutcome.Unreachable, error!, FindObstacle(error!)));
    }

    private static PeeringObstacle FindObstacle(string dialError) =>
        dialError.EndsWith(TlsHandshake.UnknownAuthority, StringComparison.Ordinal) ? PeeringObstacle.UnknownCa : PeeringObstacle.None;

    private static PeeringObstacle FindObstacle(GrpcStatus status, string peerId) =>
        status == PeerAdmission.DescribeUnknown(peerId) || status == PeerAdmission.DescribeDeleted(peerId) ? PeeringObstacle.Deleted
        : status == PeerAdmission.InvalidSecret ? PeeringObstacle.InvalidSecret : PeeringObstacle.None;

    private async Task StreamAsync(ClusterPeering peering, PeerCall call, string address, CancellationToken leadership)
    {
        PeerSessionOptions options = link.CreateOptions(peering, secret);
        var driver = new PeerStreamDriver(context, link, options, call.Stream, input: null) { DescribeEnd = () => call.Status };
        PeerSessionEnd? end = null;
        try
        {
            using IDisposable slot = await link.EnterAsync();
            end = await driver.RunAsync(leadership);
        }
        finally
        {
            Closed = CloseAsync(call, driver.IsFlushed && end?.Reason is PeerEndReason.Deleted or PeerEndReason.Terminated, leadership);
        }

        if (driver.HasConnected) _failureLog.Reset();
        if (end.Reason != PeerEndReason.Failed) return;
        GrpcStatus status = end.Status.Code == GrpcCode.Ok ? new(GrpcCode.Unavailable, "the peer has ended the stream") : end.Status;
        DialOutcome outcome = driver.IsStable ? DialOutcome.Worked
            : status.Code == GrpcCode.FailedPrecondition ? DialOutcome.NotLeader
            : status.Code == GrpcCode.Unavailable ? DialOutcome.Unreachable : DialOutcome.Rejected;
        var failure = new Failure(outcome, $"stream to {address}: {status}", FindObstacle(status, peering.PeerId));
        if (driver.HasConnected) Report(peering, failure);
        string leader = call.Stream.FindHeader(PeerMessageCodec.LeaderTrailer);
        Record(peering, failure, leader.Length > 0 && peering.ManualServerAddresses is not { Count: > 0 } ? leader : null);
    }

    private async Task CloseAsync(PeerCall call, bool isGraceful, CancellationToken leadership)
    {
        await using (call)
        {
            if (isGraceful) await call.FinishAsync(context.Time, leadership);
        }
    }

    /// <summary>Followers and dead servers are routine, so only a failed round is reported, with its most informative error.</summary>
    private void Record(ClusterPeering peering, Failure failure, string? leader = null)
    {
        PeerStreamLog.AttemptFailed(context.Logger, peering.Name, failure.Error);
        NextAttemptAt = context.Now + _plan.Record(failure.Outcome, leader);
        if (_worst is null || (failure.Outcome, failure.Obstacle).CompareTo((_worst.Outcome, _worst.Obstacle)) >= 0) _worst = failure;
        if (!_plan.IsRoundOver) return;
        if (_plan.HasFailed) Report(peering, _worst);
        _worst = null;
    }

    private void Report(ClusterPeering peering, Failure failure)
    {
        link.ReportFailure(failure.Error, failure.Obstacle);
        if (_failureLog.ShouldLog(failure.Error)) PeerStreamLog.Failed(context.Logger, peering.Name, failure.Error);
    }

    private sealed record Failure(DialOutcome Outcome, string Error, PeeringObstacle Obstacle);
}
