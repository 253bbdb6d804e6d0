using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Services;

/// <summary>The RPCs that read and assign virtual IPs. Thread safe.</summary>
internal sealed class VirtualIpService(BlockingQuery queries, CommandProposer commands, VirtualIpSwitch virtualIps)
{
    public void AddTo(MethodTable table) => table
        .Serve(CatalogMethods.VirtualIpForService, FindAsync)
        .Serve(InternalMethods.AssignManualServiceVips, AssignAsync);

    private ValueTask<RpcResult<string>> FindAsync(ServiceSpecificRequest request)
    {
        request.MinQueryIndex = 0;
        return queries.RunAsync(request, (request.ServiceName, request.PeerName), static (state, a, _) =>
        {
            QueryResult<ServiceAddresses?> found = state.GetVirtualIps(a.ServiceName, watches: null, a.PeerName);
            return new QueryOutcome<string>(found.Index, found.Value?.Automatic ?? "");
        });
    }

    private async ValueTask<RpcResult<ManualVirtualIpsResult>> AssignAsync(ManualVirtualIpsRequest request)
    {
        if (await virtualIps.EnableAsync() is { } disabled) return RpcResult<ManualVirtualIpsResult>.Fail(disabled);
        var command = new ServiceVirtualIp { Service = PeeredServiceName.Local(request.Service), ManualIps = request.ManualVips };
        ProposalResult result = await commands.ProposeAsync(command);
        return ProposalError.Describe(result) is { } error
            ? RpcResult<ManualVirtualIpsResult>.Fail(error)
            : RpcResult<ManualVirtualIpsResult>.Ok((ManualVirtualIpsResult)result.Value!);
    }
}
