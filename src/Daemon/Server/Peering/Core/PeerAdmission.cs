using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Server.Peering.Wire;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Peering.Core;

/// <summary>An acceptor's decision on the first message of a stream.</summary>
/// <param name="Peering">The local record, if there is one.</param>
/// <param name="Rejection">Null if the stream is admitted.</param>
/// <param name="Promotion">The write that must precede the stream, because the dialer uses its secret for the first time.</param>
internal sealed record PeerAdmission(ClusterPeering? Peering, GrpcStatus? Rejection, PeeringWriteRequest? Promotion = null)
{
    private const int RemoteTextMax = 256;

    public static GrpcStatus Follower { get; } = new(GrpcCode.FailedPrecondition, "cannot establish a peering stream on a follower node");

    public static GrpcStatus InvalidSecret { get; } = new(GrpcCode.PermissionDenied, "invalid peering stream secret");

    public static GrpcStatus NoLongerLeader { get; } =
        new(GrpcCode.FailedPrecondition, "node is not a leader anymore; cannot continue streaming");

    public static GrpcStatus Paused { get; } = new(GrpcCode.Unavailable, "the acceptor has paused the peering after a restore");

    /// <summary>Whether the dialer must be sent Terminated before the rejection.</summary>
    public bool SendsTerminated => Peering?.State == PeeringState.Deleting;

    public static GrpcStatus DescribeUnknown(string id) =>
        new(GrpcCode.InvalidArgument, "initial subscription for unknown PeerID: " + PeerProblems.Shorten(id));

    public static GrpcStatus DescribeDeleted(string id) => new(GrpcCode.Aborted, "peering is marked as deleted: " + id);

    /// <param name="first">Null if the message is malformed.</param>
    public static PeerAdmission Decide(ClusterState state, PeerMessage? first)
    {
        if (first is not PeerMessage.Open open) return Invalid("first message when initiating a peering must be: Open");
        if (open.PeerId.Length == 0) return Invalid("initial subscription request must specify a PeerID");
        if (state.PeeringById(open.PeerId, watches: null).Value is not { } peering)
            return new PeerAdmission(null, DescribeUnknown(open.PeerId));
        if (!peering.IsActive) return new PeerAdmission(peering, DescribeDeleted(open.PeerId));
        PeeringSecrets secrets = state.PeeringSecrets(peering.Id, watches: null) ?? new PeeringSecrets();
        bool isPending = PeeringSecrets.Matches(secrets.Pending, open.Secret);
        if (!isPending && !PeeringSecrets.Matches(secrets.Active, open.Secret))
            return new PeerAdmission(peering, InvalidSecret);
        if (state.IsPaused(peering)) return new PeerAdmission(peering, Paused);
        if (peering.IsDialer) return Invalid("expected PeerID to be empty; the wrong end of peering is being dialed");
        if (!isPending) return new PeerAdmission(peering, Rejection: null);
        if (open.Remote is { } remote && !IsValid(remote)) return Invalid("the dialer's datacenter, partition or locality is invalid");
        var promotion = new PeeringWriteRequest(
            peering with { Remote = open.Remote }, PeeringSecretsRequest.Promote(peering.Id, open.Secret));
        return new PeerAdmission(peering, Rejection: null, promotion);
    }

    private static PeerAdmission Invalid(string message) => new(null, new GrpcStatus(GrpcCode.InvalidArgument, message));

    private static bool IsValid(PeeringRemote remote) =>
        new[] { remote.Partition, remote.Datacenter, remote.Locality?.Region ?? "", remote.Locality?.Zone ?? "" }
            .All(static text => text.Length <= RemoteTextMax && !text.Any(char.IsControl));
}
