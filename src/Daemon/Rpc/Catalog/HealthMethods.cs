using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The <c>Health</c> RPC service.</summary>
internal static class HealthMethods
{
    public static readonly ServiceMethod<ChecksInStateRequest, IReadOnlyList<HealthCheck>> ChecksInState = new(
        "Health.ChecksInState", MethodRoute.Read, RpcScheduling.ThreadPool,
        ChecksInStateRequestCodec.Write, ChecksInStateRequestCodec.Read,
        ReplyForm.SharedList("HealthChecks", HealthCheckCodec.Write, HealthCheckCodec.Read))
    {
        Access = new("node:read, service:read") { Filter = static (filter, checks) => filter.Checks(checks) },
        Conditional = ConditionalRead.List<HealthCheck>(),
    };

    public static readonly ServiceMethod<NodeSpecificRequest, IReadOnlyList<HealthCheck>> NodeChecks = new(
        "Health.NodeChecks", MethodRoute.Read, RpcScheduling.ThreadPool,
        NodeSpecificRequestCodec.Write, NodeSpecificRequestCodec.Read,
        ReplyForm.SharedList("HealthChecks", HealthCheckCodec.Write, HealthCheckCodec.Read))
    {
        Access = new("node:read, service:read") { Filter = static (filter, checks) => filter.Checks(checks) },
    };

    public static readonly ServiceMethod<ServiceSpecificRequest, IReadOnlyList<HealthCheck>> ServiceChecks = new(
        "Health.ServiceChecks", MethodRoute.Read, RpcScheduling.ThreadPool,
        ServiceSpecificRequestCodec.Write, ServiceSpecificRequestCodec.Read,
        ReplyForm.SharedList("HealthChecks", HealthCheckCodec.Write, HealthCheckCodec.Read))
    {
        Access = new("node:read, service:read") { Filter = static (filter, checks) => filter.Checks(checks) },
        Check = static request => request.TagFilter ? "Tag filtering is not supported" : null,
        Conditional = ConditionalRead.List<HealthCheck>(),
    };

    public static readonly ServiceMethod<ServiceSpecificRequest, IReadOnlyList<CheckServiceNode>> ServiceNodes = new(
        "Health.ServiceNodes", MethodRoute.Read, RpcScheduling.Inline,
        ServiceSpecificRequestCodec.Write, ServiceSpecificRequestCodec.Read,
        ReplyForm.SharedList("Nodes", CheckServiceNodeCodec.Write, CheckServiceNodeCodec.Read))
    {
        IsLarge = static instances => instances.Count > ReplyForm.InlineRowsMax,
        Access = new("node:read, service:read")
        {
            Shows = static (authorizer, request) =>
                !(request.Connect || request.Ingress) || authorizer.MayRead(AccessResource.Service, request.ServiceName),
            Nothing = Unset.List<CheckServiceNode>(),
            Filter = static (filter, instances) => filter.Instances(instances),
        },
        Conditional = ConditionalRead.List<CheckServiceNode>(RowIdentity.Comparer),
    };

    /// <summary>Returns the changes to a service's instances after an index, or all instances if those are not all available.</summary>
    public static readonly ServiceMethod<HealthChangesRequest, HealthChangeSet> Changes = new(
        "Health.Changes", MethodRoute.Read, RpcScheduling.ThreadPool,
        HealthChangesRequestCodec.Write, HealthChangesRequestCodec.Read,
        ReplyForm.Value("Changes", HealthChangeSetCodec.Write, HealthChangeSetCodec.Read, HealthChangeSet.None))
    {
        Access = new("node:read, service:read")
        {
            IsByService = true,
            Allows = static (authorizer, request) => authorizer.MayRead(AccessResource.Service, request.ServiceName),
        },
    };
}
