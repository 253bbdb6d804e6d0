using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The <c>DiscoveryChain</c> RPC service.</summary>
internal static class DiscoveryChainMethods
{
    public static readonly ServiceMethod<DiscoveryChainRequest, CompiledDiscoveryChain?> Get = new(
        "DiscoveryChain.Get", MethodRoute.Read, RpcScheduling.ThreadPool,
        DiscoveryChainRequestCodec.Write, DiscoveryChainRequestCodec.Read,
        ReplyForm.Optional("Chain", CompiledDiscoveryChainCodec.Write, CompiledDiscoveryChainCodec.Read))
    {
        Access = new("service:read") { Allows = static (rights, request) => rights.MayRead(AccessResource.Service, request.Name) },
        Place = PrimaryRouting.Mesh,
    };
}
