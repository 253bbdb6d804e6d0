using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The <c>DiscoveryChain</c> RPC service.</summary>
internal static class DiscoveryChainMethods
{
    private static readonly string[] s_compileErrors =
    [
        "Must provide service name", "discovery chain \"", "detected circular", "does not have a subset named", "has an external SNI set",
    ];

    public static readonly ServiceMethod<DiscoveryChainRequest, CompiledDiscoveryChain?> Get = new(
        "DiscoveryChain.Get", MethodRoute.Read, RpcScheduling.ThreadPool,
        DiscoveryChainRequestCodec.Write, DiscoveryChainRequestCodec.Read,
        ReplyForm.Optional("Chain", CompiledDiscoveryChainCodec.Write, CompiledDiscoveryChainCodec.Read))
    {
        Access = new("service:read") { Allows = static (authorizer, request) => authorizer.MayRead(AccessResource.Service, request.Name) },
        Redirect = PrimaryRouting.Mesh,
    };

    /// <summary>Returns whether the request or the config entries do not yield a chain.</summary>
    public static bool IsCompileError(string error) =>
        Array.Exists(s_compileErrors, text => error.Contains(text, StringComparison.Ordinal));
}
