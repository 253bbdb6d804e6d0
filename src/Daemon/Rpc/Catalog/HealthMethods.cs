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
        Access = new("node:read, service:read") { HasImportRule = true, Filter = static (filter, checks) => filter.Checks(checks) },
        MatchesPeer = PeerLookups.AreFrom,
        Conditional = ConditionalRead.List<HealthCheck>(),
    };

    public static readonly ServiceMethod<NodeSpecificRequest, IReadOnlyList<HealthCheck>> NodeChecks = new(
        "Health.NodeChecks", MethodRoute.Read, RpcScheduling.ThreadPool,
        NodeSpecificRequestCodec.Write, NodeSpecificRequestCodec.Read,
        ReplyForm.SharedList("HealthChecks", HealthCheckCodec.Write, HealthCheckCodec.Read))
    {
        Access = new("node:read, service:read") { HasImportRule = true, Filter = static (filter, checks) => filter.Checks(checks) },
        MatchesPeer = PeerLookups.AreFrom,
    };

    public static readonly ServiceMethod<ServiceSpecificRequest, IReadOnlyList<HealthCheck>> ServiceChecks = new(
        "Health.ServiceChecks", MethodRoute.Read, RpcScheduling.ThreadPool,
        ServiceSpecificRequestCodec.Write, ServiceSpecificRequestCodec.Read,
        ReplyForm.SharedList("HealthChecks", HealthCheckCodec.Write, HealthCheckCodec.Read))
    {
        Access = new("node:read, service:read") { HasImportRule = true, Filter = static (filter, checks) => filter.Checks(checks) },
        MatchesPeer = PeerLookups.AreFrom,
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
            HasImportRule = true,
            Shows = static (authorizer, request) =>
                !(request.Connect || request.Ingress) || authorizer.MayRead(AccessResource.Service, request.ServiceName),
            Nothing = Unset.List<CheckServiceNode>(),
            Filter = static (filter, instances) => filter.Instances(instances),
        },
        MatchesPeer = PeerLookups.AreFrom,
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
            HasImportRule = true,
            // As in other reads, hidden imports yield no instances instead of an error.
            Allows = static (authorizer, request) =>
                request.PeerName.Length > 0 || authorizer.MayRead(AccessResource.Service, request.ServiceName),
        },
        MatchesPeer = PeerLookups.IsNeverIgnored,
    };
}
