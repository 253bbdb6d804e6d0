using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The methods of the <c>Operator</c> and <c>Internal</c> services that count the catalog's contents.</summary>
internal static class UsageMethods
{
    public static readonly ServiceMethod<OperatorUsageRequest, UsageReport> Usage = new(
        "Operator.Usage", MethodRoute.Read, RpcScheduling.ThreadPool,
        OperatorUsageRequestCodec.Write, OperatorUsageRequestCodec.Read, UsageReportCodec.WriteReply, UsageReportCodec.ReadReply)
    {
        Access = new("operator:read") { Allows = static (authorizer, _) => authorizer.MayRead(AccessResource.Operator) },
    };

    public static readonly ServiceMethod<DcSpecificRequest, CatalogSummary> CatalogOverview = new(
        "Internal.CatalogOverview", MethodRoute.Read, RpcScheduling.ThreadPool,
        DcSpecificRequestCodec.Write, DcSpecificRequestCodec.Read, CatalogSummaryCodec.WriteReply, CatalogSummaryCodec.ReadReply)
    {
        Access = new("operator:read") { Allows = static (authorizer, _) => authorizer.MayRead(AccessResource.Operator) },
    };
}
