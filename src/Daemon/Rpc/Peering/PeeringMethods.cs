using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>
/// The RPCs for cluster peerings. Consul has them only in gRPC, which <c>PeeringGrpcService</c> translates to these. They belong to the
/// <c>Internal</c> service, so that Consul and earlier releases reply that the method is unknown.
/// </summary>
internal static class PeeringMethods
{
    /// <summary>Starts the error for an establishment secret that the peer has denied. The peer's reason follows.</summary>
    public const string TokenSpent = "a new peering token must be generated: ";

    /// <summary>Starts the error of each attempt to reach the peer with a token. The address and the reason follow.</summary>
    public const string Unreachable = "failed to exchange peering secret through address ";

    public static readonly WriteMethod<PeeringGenerateTokenRequest, PeeringCreation> GenerateToken = new(
        "Internal.PeeringGenerateToken", RpcScheduling.ThreadPool,
        PeeringGenerateTokenRequestCodec.Write, PeeringGenerateTokenRequestCodec.Read,
        ReplyForm.Plain(PeeringCreationCodec.Write, PeeringCreationCodec.Read))
    {
        Access = new("peering:write") { Allows = MayWrite },
        Redirect = PrimaryRouting.Peering,
        Audit = static (log, request, _) => log.Add("generate-token", "peering", request.PeerName),
    };

    public static readonly WriteMethod<PeeringEstablishRequest, PeeringCreation> Establish = new(
        "Internal.PeeringEstablish", RpcScheduling.ThreadPool,
        PeeringEstablishRequestCodec.Write, PeeringEstablishRequestCodec.Read,
        ReplyForm.Plain(PeeringCreationCodec.Write, PeeringCreationCodec.Read))
    {
        Access = new("peering:write") { Allows = MayWrite },
        Redirect = PrimaryRouting.Peering,
        Audit = static (log, request, _) => log.Add("establish", "peering", request.PeerName),
    };

    public static readonly WriteMethod<PeeringNameRequest, bool> Delete = new(
        "Internal.PeeringDelete", RpcScheduling.ThreadPool,
        PeeringNameRequestCodec.Write, PeeringNameRequestCodec.Read, ReplyForm.Empty)
    {
        Access = new("peering:write") { Allows = MayWrite },
        Redirect = PrimaryRouting.Peering,
        Audit = static (log, request, _) => log.Add("delete", "peering", request.Name),
    };

    /// <summary>Lets a peering connect that a restore has paused. Returns false if there is no such peering.</summary>
    public static readonly WriteMethod<PeeringNameRequest, bool> Resume = new(
        "Internal.PeeringResume", RpcScheduling.ThreadPool, PeeringNameRequestCodec.Write, PeeringNameRequestCodec.Read, ReplyForm.Flag)
    {
        Access = new("peering:write") { Allows = MayWrite },
        Redirect = PrimaryRouting.Peering,
        Audit = static (log, request, _) => log.Add("resume", "peering", request.Name),
    };

    /// <summary>Returns a peering. Only the leader knows its stream: a stale read may have the stored state and an empty status.</summary>
    public static readonly ServiceMethod<PeeringReadRequest, ClusterPeering?> Read = new(
        "Internal.PeeringRead", MethodRoute.Read, RpcScheduling.ThreadPool, PeeringReadRequestCodec.Write, PeeringReadRequestCodec.Read,
        ReplyForm.Optional("Peering", ClusterPeeringCodec.Write, ClusterPeeringCodec.Read))
    {
        Access = new("peering:read") { Allows = MayRead },
        Redirect = PrimaryRouting.Peering,
    };

    /// <summary>Like <see cref="Read"/>, for all peerings, by name.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, IReadOnlyList<ClusterPeering>> List = new(
        "Internal.PeeringList", MethodRoute.Read, RpcScheduling.ThreadPool, DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read,
        ReplyForm.List("Peerings", ClusterPeeringCodec.Write, ClusterPeeringCodec.Read))
    {
        Access = new("peering:read") { Allows = MayRead },
        Redirect = PrimaryRouting.Peering,
    };

    /// <summary>Also works if peering is disabled, so that it can report the peerings of a restored snapshot.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, IReadOnlyList<PeeringHealth>> Health = new(
        "Internal.PeeringHealth", MethodRoute.Leader, RpcScheduling.ThreadPool, DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read,
        ReplyForm.List("Peerings", PeeringHealthCodec.Write, PeeringHealthCodec.Read))
    {
        Access = new("peering:read") { Allows = MayRead },
    };

    /// <summary>Returns a peer's roots; null if there are none, or if peering is disabled.</summary>
    public static readonly ServiceMethod<PeeringReadRequest, PeeringTrustBundle?> TrustBundleRead = new(
        "Internal.TrustBundleRead", MethodRoute.Read, RpcScheduling.ThreadPool, PeeringReadRequestCodec.Write, PeeringReadRequestCodec.Read,
        ReplyForm.Optional("Bundle", PeeringTrustBundleCodec.Write, PeeringTrustBundleCodec.Read))
    {
        Access = new("service:write") { Allows = static (authorizer, _) => authorizer.MayWriteAny(AccessResource.Service) },
    };

    /// <summary>Returns the roots of a service's consumers, or of all peers for a mesh gateway; none if peering is disabled.</summary>
    public static readonly ServiceMethod<ServiceSpecificRequest, IReadOnlyList<PeeringTrustBundle>> TrustBundlesByService = new(
        "Internal.TrustBundleListByService", MethodRoute.Read, RpcScheduling.ThreadPool,
        ServiceSpecificRequestCodec.Write, ServiceSpecificRequestCodec.Read,
        ReplyForm.List("Bundles", PeeringTrustBundleCodec.Write, PeeringTrustBundleCodec.Read))
    {
        Access = new("service:write")
        {
            Allows = static (authorizer, request) => authorizer.MayWrite(AccessResource.Service, request.ServiceName),
        },
    };

    /// <summary>Lists the exported services with their consumers.</summary>
    public static readonly ServiceMethod<DcSpecificRequest, IReadOnlyList<ResolvedExportedService>> ResolvedExports = new(
        "Internal.ResolvedExportedServices", MethodRoute.Read, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read,
        ReplyForm.List("Services", ResolvedExportedServiceCodec.Write, ResolvedExportedServiceCodec.Read))
    {
        Access = new("mesh:read") { Allows = static (authorizer, _) => authorizer.MayRead(AccessResource.Mesh) },
    };

    public static bool IsTokenSpent(string error) => error.Contains(TokenSpent, StringComparison.Ordinal);

    public static bool IsUnreachable(string error) => error.Contains(Unreachable, StringComparison.Ordinal);

    /// <summary>Returns whether the servers have disabled peering, or are too old for it.</summary>
    public static bool IsUnavailable(string error) =>
        error.EndsWith(PrimaryRouting.PeeringDisabled, StringComparison.Ordinal) || RpcErrors.IsUnknownMethod(error);

    private static bool MayRead<T>(Authorizer authorizer, T _) => authorizer.MayRead(AccessResource.Peering);

    private static bool MayWrite<T>(Authorizer authorizer, T _) => authorizer.MayWrite(AccessResource.Peering);
}
