using Consul.Fast.Daemon.Acl;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// Where the objects live that all datacenters share, as a server sees it. By this it decides about calls for them before they go
/// anywhere: policies, roles and global tokens belong to the primary datacenter, and so do all tokens where none are kept; so do
/// configuration entries and intentions. Thread safe.
/// </summary>
/// <param name="isEnabled">Access control is on.</param>
/// <param name="datacenter">The server's own.</param>
/// <param name="primary">The datacenter that all others copy from.</param>
/// <param name="copiesTokens">Whether a secondary datacenter has copies of the global tokens, and so may have tokens of its own.</param>
internal sealed class PrimaryRouting(bool isEnabled, string datacenter, string primary, Func<bool> copiesTokens)
{
    /// <summary>Refuses calls about the service mesh where there is none.</summary>
    public const string MeshDisabled = "Connect must be enabled in order to use this endpoint";

    /// <summary>The place of a server without access control.</summary>
    public static readonly PrimaryRouting None = new(isEnabled: false, "", "", static () => false);

    public bool IsEnabled => isEnabled;

    public string Datacenter => datacenter;

    public string Primary => primary;

    public bool IsPrimary => datacenter == primary;

    /// <summary>There is a service mesh.</summary>
    public bool HasMesh { get; init; }

    /// <summary>Whether tokens are stored here.</summary>
    public bool KeepsTokens => IsPrimary || copiesTokens();

    /// <summary>A call that is answered where it is sent.</summary>
    public static RpcResult<T> Asked<T>(T request, PrimaryRouting here)
        where T : IDatacenterRequest => here.IsEnabled ? request : RpcResult<T>.Fail(AccessErrors.Disabled);

    /// <summary>A call about the service mesh, answered where it is sent.</summary>
    public static RpcResult<T> Mesh<T>(T request, PrimaryRouting here)
        where T : IDatacenterRequest => here.HasMesh ? request : RpcResult<T>.Fail(MeshDisabled);

    /// <summary>A read of tokens, which goes to the primary where none are kept.</summary>
    public static RpcResult<T> Tokens<T>(T request, PrimaryRouting here)
        where T : QueryRequest
    {
        if (here.IsEnabled && !here.KeepsTokens) request.Datacenter = here.Primary;
        return Asked(request, here);
    }
}
