using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>Derives a peering's state and health from its record and from the leader's report on its stream.</summary>
/// <param name="IsEnabled">Whether peering is enabled on the leader.</param>
/// <param name="LeaderSince">When this server gained leadership. No stream is older.</param>
internal readonly record struct PeeringHealthRules(bool IsEnabled, DateTimeOffset LeaderSince, DateTimeOffset Now)
{
    /// <summary>How long a disconnected peering stays healthy, so that a leader election on either side raises no alert.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromMinutes(2);

    /// <summary>Returns the state that the API shows. <c>ACTIVE</c> and <c>FAILING</c> are never stored.</summary>
    public static PeeringState GetState(ClusterPeering stored, PeeringStreamReport? report) => report switch
    {
        _ when !stored.IsActive => stored.State,
        { IsConnected: true } => PeeringState.Active,
        { HasFailed: true } => PeeringState.Failing,
        _ => stored.State,
    };

    public PeeringHealth Evaluate(ClusterState state, ClusterPeering peering, PeeringStreamReport? report)
    {
        PeeringSecrets? secrets = state.PeeringSecrets(peering.Id, watches: null);
        report ??= new PeeringStreamReport();
        bool isTerminated = peering.State == PeeringState.Terminated;
        bool isEstablished = isTerminated || secrets is { Active.Length: > 0 } or { Pending.Length: > 0 };
        bool isPaused = state.IsPaused(peering), isRunning = IsEnabled && peering.IsActive && isEstablished && !isPaused;
        bool isRecent = report.IsConnected || Now - (report.DisconnectedAt ?? LeaderSince) < Grace;
        return new PeeringHealth
        {
            Id = peering.Id,
            Name = peering.Name,
            State = PeeringResponse.FormatState(GetState(peering, report)),
            Dialer = peering.IsDialer,
            PeerDatacenter = peering.Remote?.Datacenter ?? "",
            Established = isEstablished,
            Healthy = isRunning && isRecent && report.ResourceErrors.Count == 0,
            Paused = isPaused,
            Problem = isPaused && IsEnabled ? "it is paused, because it was restored from another cluster's snapshot"
                : isEstablished ? DescribeProblem(peering, report) : "",
            NeedsNewToken = isTerminated || (isRunning && report is { IsConnected: false, Obstacle: not PeeringObstacle.None }),
            Throttled = isRunning && report.IsThrottled,
            ResourceErrors = isRunning ? report.ResourceErrors : [],
            LastError = report.LastError,
            LastErrorTime = report.LastErrorAt is { } time ? GoTime.From(time.UtcDateTime) : null,
            ImportedServices = state.ImportedFrom(peering.Name).Services(watches: null).Value
                .Count(static each => ExportedSidecars.FindDestination(each.Service) is null),
            ExportedServices = peering.IsActive ? report.Status.ExportedServices?.Count ?? 0 : 0,
        };
    }

    private string DescribeProblem(ClusterPeering peering, PeeringStreamReport report) => report switch
    {
        _ when peering.State == PeeringState.Terminated => "the peer has deleted the peering",
        _ when !IsEnabled => "peering.enabled is false on the leader",
        { IsConnected: true } => "",
        { Obstacle: PeeringObstacle.Deleted } => "the peer deleted the peering while it was disconnected",
        { Obstacle: PeeringObstacle.InvalidSecret } => "the peer expects another secret, as it may after a restore on either side",
        { Obstacle: PeeringObstacle.UnknownCa } => "the peer has an unknown CA, as it may after rotations during an outage",
        { DisconnectedAt: not null } => "the connection was lost",
        _ => peering.IsDialer ? "the leader has no stream to the peer" : "the peer has not connected to the leader",
    };
}
