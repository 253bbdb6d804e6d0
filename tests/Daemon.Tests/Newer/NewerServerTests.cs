using Consul.Fast.Daemon.Client;
using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Grpc;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Records;
using static Consul.Fast.Daemon.Tests.Newer.NewerRecording;

namespace Consul.Fast.Daemon.Tests.Newer;

/// <summary>What a Consul.Fast client agent needs in order to work with Consul 1.16 servers.</summary>
public sealed class NewerServerTests : IMethodBinder
{
    private const string UnknownMethod = "rpc: can't find method Operator.RaftTransferLeader";

    [Fact]
    public void Upstream_settings_are_requested_and_read_by_name()
    {
        ServiceConfigRequest recorded = ReadRequest(ConfigEntryMethods.ResolveServiceConfig);
        var sidecar = new NodeService { Kind = ServiceKinds.ConnectProxy, Proxy = new() { Upstreams = [new() { DestinationName = "api" }] } };
        Assert.Equal(recorded.UpstreamServiceNames.Items, SettingsMerge.QueryFor(sidecar)!.UpstreamServiceNames.Items);
        ServiceConfigResponse reply = UpstreamFormats.ToIds(ReadReply(ConfigEntryMethods.ResolveServiceConfig));
        Assert.Equal(["*", "api"], reply.UpstreamIdConfigs!.Select(static upstream => upstream.Upstream.Id));
        Assert.All(reply.UpstreamIdConfigs!, static upstream => Assert.NotNull(upstream.Config));
    }

    [Theory]
    [InlineData("", "right", null)]
    [InlineData("dc1", "wrong", "rpc error: code = PermissionDenied desc = s2")]
    [InlineData("dc2", "right", UnknownMethod)]
    public async Task Leader_transfer_falls_back_to_gRPC(string datacenter, string token, string? error)
    {
        await using TestServer state = await TestServer.StartAsync();
        await using SubscriptionPort port = await SubscriptionPort.OpenAsync(state.Store);
        port.Server.Internal.Add(GrpcTransferLeaderRequest.Path, GrpcTransferLeaderRequestProtobuf.Read, static async (stream, request) =>
            stream.FindHeader(GrpcRouter.TokenHeader) == "right"
                ? await GrpcRouter.ReplyAsync(stream, true, static (writer, success) => writer.WriteFlag(1, success))
                : new GrpcStatus(GrpcCode.PermissionDenied, request.Id));
        var servers = new ServerList("c1", TimeProvider.System);
        servers.Add(new RpcServerAddress("dc1", "s1", port.Address, 2));
        var transfer = new GrpcLeaderTransfer(this, servers, new TcpDialer(), TimeProvider.System)
            .Bind(OperatorMethods.RaftTransferLeader);
        RpcResult<bool> result = await transfer(new RaftTransferLeaderRequest(datacenter, "s2", token));
        if (error is null) Assert.Null(result.Error);
        else Assert.Contains(error, result.Error, StringComparison.Ordinal);
    }

    Func<TRequest, ValueTask<RpcResult<TReply>>> IMethodBinder.Bind<TRequest, TReply>(ServiceMethod<TRequest, TReply> method) =>
        static _ => new(RpcResult<TReply>.Fail(UnknownMethod));
}
