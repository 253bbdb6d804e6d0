using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Server.Grpc;

/// <summary>Maps RPC errors to gRPC statuses. Clients decide by the code whether to retry, and on which server.</summary>
internal static class GrpcErrors
{
    /// <param name="otherwise">The code for an error that has no code of its own.</param>
    public static GrpcStatus ToStatus(string error, GrpcCode otherwise = GrpcCode.Unknown) => new(error switch
    {
        AccessErrors.Disabled or LoginCalls.NeedsTokens or PrimaryRouting.MeshDisabled => GrpcCode.FailedPrecondition,
        _ when RpcErrors.IsRetryElsewhere(error) => GrpcCode.ResourceExhausted,
        _ when RpcErrors.IsRetryLater(error) || RetryRule.IsServerSpecific(error) => GrpcCode.Unavailable,
        _ when RpcErrors.IsPermissionDenied(error) => GrpcCode.PermissionDenied,
        _ => otherwise,
    }, Denial.Split(error).Error);

    /// <summary>Returns the error for a partition or namespace other than the default, or null.</summary>
    public static string? CheckTenancy(string partition, string @namespace) =>
        Unsupported.CheckPartition(partition) ?? (@namespace is "" or "default" ? null : "Namespaces are a Consul Enterprise feature");
}
