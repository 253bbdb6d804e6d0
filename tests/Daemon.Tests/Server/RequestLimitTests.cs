using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Tests.Server;

public sealed class RequestLimitTests
{
    /// <summary>Gives a bucket of one token that takes 1,000 seconds to refill.</summary>
    private const double OneRequest = 0.001;

    [Fact]
    public async Task Reads_and_writes_have_separate_limits_and_operators_are_exempt()
    {
        await using TestServer server = await TestServer.StartAsync();
        string session = await server.CreateSessionAsync();
        server.Requests.Reload(new RequestLimits(IsEnforced: true, OneRequest, OneRequest));
        Assert.Equal(200, (await server.PutAsync("/v1/kv/a", "1")).Status);
        Reply write = await server.PutAsync("/v1/kv/a", "2");
        Assert.Equal((503, RpcErrors.RetryLater), (write.Status, write.Body));
        Assert.Equal(503, (await server.PutAsync($"/v1/session/renew/{session}")).Status);
        Assert.Equal("1", (await server.GetAsync("/v1/kv/a?raw")).Body);
        Reply read = await server.GetAsync("/v1/kv/a?stale");
        Assert.Equal((429, RpcErrors.RetryElsewhere), (read.Status, read.Body));
        Assert.Equal(RpcErrors.RetryElsewhere, (await server.PortServices.CallAsync(CatalogMethods.ListNodes, new DcSpecificRequest())).Error);
        Assert.Equal(200, (await server.GetAsync("/v1/status/leader")).Status);
        Assert.Equal(200, (await server.GetAsync("/v1/operator/raft/configuration")).Status);

        server.Requests.Reload(new RequestLimits(IsEnforced: true, OneRequest, OneRequest));
        Assert.Equal(429, (await server.GetAsync("/v1/kv/a")).Status);
        server.Requests.Reload(null);
        Assert.Equal(200, (await server.GetAsync("/v1/kv/a")).Status);
    }

    [Fact]
    public void A_bucket_holds_ten_seconds_and_a_follower_points_to_other_servers()
    {
        var limiter = new RequestLimiter(static () => false, NoMetrics.Instance, new StoppedClock());
        limiter.Reload(new RequestLimits(IsEnforced: true, ReadRate: -1, WriteRate: 2));
        Assert.Equal(20, Enumerable.Range(0, 100).Count(_ => limiter.Admit(RequestClass.Write, "KVS.Apply") is null));
        Assert.Equal(RpcErrors.RetryElsewhere, limiter.Admit(RequestClass.Write, "KVS.Apply"));
        Assert.Equal(100, Enumerable.Range(0, 100).Count(_ => limiter.Admit(RequestClass.Read, "KVS.Get") is null));
    }

    private sealed class StoppedClock : TimeProvider
    {
        public override long GetTimestamp() => 1;
    }
}
