using System.Net;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Cli.Demo;

/// <summary>Writes the sample data to the RPC port of a demo's server, and retries while the new leader initializes.</summary>
internal sealed class RemoteSampleData(DemoNode server, int datacenterNumber, RpcPool pool, DemoWait wait)
    : SampleData(server.Datacenter, datacenterNumber, token: "")
{
    private readonly RpcServerAddress _address =
        new(server.Datacenter, server.Name, IPEndPoint.Parse(server.RpcAddress), ProtocolVersion: 2);

    /// <param name="target">The server that the external check connects to.</param>
    public static async Task WriteAsync(DemoNode server, DemoNode target, int datacenterNumber, DemoWait wait)
    {
        using var timers = new TimerWheel(TimeProvider.System);
        var settings = new RpcPoolSettings { Datacenter = server.Datacenter };
        await using var pool = new RpcPool(new RpcDialer(new TcpDialer()), settings, timers, NullLogger.Instance);
        var data = new RemoteSampleData(server, datacenterNumber, pool, wait);
        await data.WriteAsync();
        await data.CallAsync(CatalogMethods.Register, DemoExternalService.CreateRegistration(target));
    }

    protected override Task CallAsync<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request) =>
        wait.RetryAsync(async cancellation => (await pool.CallAsync(_address, method.Call, request, cancellation)).Error is { } error
            ? $"cannot write the sample data of {_address.Datacenter}: {error}" : null);
}
