using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Dns;
using Consul.Fast.Daemon.Dns.Answers;
using Consul.Fast.Daemon.Dns.Listeners;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Daemon.Tests.Rpc;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Dns.Listeners;

public sealed class StreamListenerTests
{
    [Fact]
    public async Task Client_that_leaves_before_its_response_logs_no_error()
    {
        TaskCompletionSource started = new(TaskCreationOptions.RunContinuationsAsynchronously), left = new();
        RpcServices services = new MethodTable().Serve(HealthMethods.ServiceNodes, async _ =>
        {
            started.TrySetResult();
            await left.Task;
            return RpcResult<IReadOnlyList<CheckServiceNode>>.Ok([]);
        }).AsServices();
        var catalog = new CatalogReader(services, null, static () => "", NoMetrics.Instance, NullLogger.Instance);
        var responder = new Responder(new AgentConfig(), catalog, static _ => 0, TimeProvider.System, NoMetrics.Instance, NullLogger.Instance);
        var log = new LogLines();
        using var timers = new TimerWheel();
        using ITcpListener listener = SystemNetwork.Instance.Listen(new IPEndPoint(IPAddress.Loopback, 0));
        using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(listener.LocalEndPoint);
        byte[] query = DnsMessage.Query("web.service.consul", "A"), framed = [0, (byte)query.Length, .. query];
        await client.SendAsync(framed);
        client.Shutdown(SocketShutdown.Send);

        Task serving = new StreamListener(new PendingQueries(responder, log), timers, log).ServeAsync(await listener.AcceptAsync(default));
        await started.Task.WaitAsync(Until.Deadline);
        client.Close(timeout: 0);
        left.SetResult();

        await serving.WaitAsync(Until.Deadline);
        Assert.Empty(log.Lines);
    }
}
