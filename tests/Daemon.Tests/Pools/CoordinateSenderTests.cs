using System.Net;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Agent;
using Consul.Fast.Daemon.Tests.Rpc;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Pools;

public sealed class CoordinateSenderTests
{
    private readonly List<CoordinateUpdateRequest> _reports = [];

    [Theory]
    [InlineData(1, 64, 15)]
    [InlineData(960, 64, 15)]
    [InlineData(6400, 64, 100)]
    [InlineData(10, 0, 15)]
    public void Update_interval_grows_with_the_pool_size(int members, double rate, double seconds)
    {
        var options = new CoordinateSenderOptions { Datacenter = "dc1", Node = "n1", RateTarget = rate };
        Assert.Equal(TimeSpan.FromSeconds(seconds), CoordinateSender.Interval(options, members));
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public async Task An_update_is_sent_when_there_is_a_server_in_the_pool(bool server, int reports)
    {
        await using AgentApi api = await AgentApi.StartAsync(config => WithServer(config, server));
        var options = new CoordinateSenderOptions { Datacenter = "dc1", Node = "n1" };
        RpcServices services = new MethodTable().Serve(CoordinateMethods.Update, Update).AsServices();
        await using var sender = new CoordinateSender(
            api.Pools.Lan, services, options, static () => "secret", OpenAccess.Instance, TimeProvider.System, NullLogger.Instance);
        await sender.SendAsync(CancellationToken.None);
        Assert.Equal(reports, _reports.Count);
        foreach (CoordinateUpdateRequest report in _reports)
        {
            Assert.Equal(("dc1", "n1", "", "secret"), (report.Datacenter, report.Node, report.Segment, report.Token));
            Assert.Equal(new double[8], report.Point!.Vec);
        }
    }

    [Fact]
    public async Task Shutdown_does_not_wait_for_an_update_in_flight()
    {
        await using AgentApi api = await AgentApi.StartAsync(static config => WithServer(config, server: true));
        var options = new CoordinateSenderOptions { Datacenter = "dc1", Node = "n1" };
        var time = new FakeTimeProvider();
        TaskCompletionSource received = new();
        RpcServices services = new MethodTable().Serve(CoordinateMethods.Update, HoldAsync).AsServices();
        var sender = new CoordinateSender(api.Pools.Lan, services, options, static () => "", OpenAccess.Instance, time, NullLogger.Instance);
        sender.Start();
        await time.AdvanceUntil(options.IntervalMin, () => received.Task.IsCompleted);
        await sender.DisposeAsync().AsTask().WaitAsync(Until.Deadline);

        ValueTask<RpcResult<bool>> HoldAsync(CoordinateUpdateRequest request)
        {
            received.SetResult();
            return new(new TaskCompletionSource<RpcResult<bool>>().Task);
        }
    }

    private ValueTask<RpcResult<bool>> Update(CoordinateUpdateRequest request)
    {
        _reports.Add(request);
        return new(RpcResult<bool>.Ok(true));
    }

    private static AgentConfig WithServer(AgentConfig config, bool server)
    {
        var anyPort = new IPEndPoint(IPAddress.Loopback, 0);
        return config with
        {
            Server = config.Server with { Enabled = server },
            Addresses = config.Addresses with { SerfWanBind = anyPort, SerfWanAdvertise = anyPort },
        };
    }
}
