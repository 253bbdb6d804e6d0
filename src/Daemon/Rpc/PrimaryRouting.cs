using Consul.Fast.Daemon.Acl;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// Tells a server which datacenter owns the objects that all datacenters share, so that it can route RPCs before forwarding them. The
/// primary datacenter owns policies, roles, global tokens, config entries and intentions. It also serves all token RPCs for datacenters
/// that store no tokens. Thread safe.
/// </summary>
/// <param name="isEnabled">Whether ACLs are enabled.</param>
/// <param name="datacenter">The local datacenter.</param>
/// <param name="primary">The primary datacenter, from which the others replicate.</param>
/// <param name="replicatesTokens">
/// Returns whether token replication is enabled, which also lets a secondary datacenter have local tokens.
/// </param>
internal sealed class PrimaryRouting(bool isEnabled, string datacenter, string primary, Func<bool> replicatesTokens)
{
    /// <summary>The error for Connect RPCs when Connect is disabled.</summary>
    public const string MeshDisabled = "Connect must be enabled in order to use this endpoint";

    public const string PeeringDisabled = "peering must be enabled to use this endpoint";

    /// <summary>The routing for a server with ACLs disabled.</summary>
    public static readonly PrimaryRouting None = new(isEnabled: false, "", "", static () => false);

    public bool IsEnabled => isEnabled;

    public string Datacenter => datacenter;

    public string Primary => primary;

    public bool IsPrimary => datacenter == primary;

    /// <summary>Whether Connect is enabled.</summary>
    public bool HasMesh { get; init; }

    /// <summary>Whether cluster peering is enabled.</summary>
    public bool HasPeering { get; init; }

    /// <summary>Whether this datacenter stores tokens.</summary>
    public bool KeepsTokens => IsPrimary || replicatesTokens();

    public static bool IsMeshDisabled(string error) => error.Contains(MeshDisabled, StringComparison.Ordinal);

    /// <summary>Routes an ACL RPC to the requested datacenter. Fails if ACLs are disabled.</summary>
    public static RpcResult<T> ToRequestedDatacenter<T>(T request, PrimaryRouting here)
        where T : IDatacenterRequest => here.IsEnabled ? request : RpcResult<T>.Fail(AccessErrors.Disabled);

    /// <summary>Routes a Connect RPC to the requested datacenter. Fails if Connect is disabled.</summary>
    public static RpcResult<T> Mesh<T>(T request, PrimaryRouting here)
        where T : IDatacenterRequest => here.HasMesh ? request : RpcResult<T>.Fail(MeshDisabled);

    /// <summary>Routes a peering RPC to the requested datacenter. Fails if cluster peering is disabled.</summary>
    public static RpcResult<T> Peering<T>(T request, PrimaryRouting here)
        where T : IDatacenterRequest => here.HasPeering ? request : RpcResult<T>.Fail(PeeringDisabled);

    /// <summary>Routes a token read, redirecting it to the primary datacenter if this datacenter stores no tokens.</summary>
    public static RpcResult<T> Tokens<T>(T request, PrimaryRouting here)
        where T : QueryRequest
    {
        if (here.IsEnabled && !here.KeepsTokens) request.Datacenter = here.Primary;
        return ToRequestedDatacenter(request, here);
    }
}
