using System.Diagnostics;
using System.Net;
using System.Text;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Rpc;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Perf.Load;

/// <summary>
/// Simulates a client agent as a server sees it, without gossip: one connection, a node with a service and a TTL check, a renewed session,
/// and five blocking queries. Every ten clients share a service, and all clients watch the first service.
/// </summary>
/// <param name="token">Sent with every RPC; empty if ACLs are disabled.</param>
internal sealed class SimulatedClient(int number, string token, RpcPool pool, LoadOptions options, CancellationToken stop)
{
    public const string Datacenter = "dc1";
    private const int Instances = 10;
    private static readonly TimeSpan s_renewal = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(1);

    /// <summary>Decodes only the reply's index, to leave the CPU to the server.</summary>
    private static readonly RpcMethodCall<ServiceSpecificRequest, RpcResult<bool>> s_health =
        new(HealthMethods.ServiceNodes.Name, ServiceSpecificRequestCodec.Write, ReplyForm.Metadata.Read);

    private readonly string _node = $"client-{number}";
    private RpcServerAddress _server = Server(number, options.Host, options.Port);
    private TaskCompletionSource<long> _notified = new();
    private string _session = "";
    private int _version;

    /// <summary>Returns the timestamp at which the next change to the commonly watched service arrives.</summary>
    public Task<long> NextChange() => (_notified = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    /// <summary>Each registration changes the service and its check.</summary>
    public Task RegisterAsync()
    {
        string service = Service(number / Instances);
        _version++;
        return CallAsync(CatalogMethods.Register.Call, new RegisterRequest
        {
            Datacenter = Datacenter,
            Token = token,
            Node = _node,
            Address = $"10.0.{number / 256 % 256}.{number % 256}",
            Service = new NodeService { Id = service, Service = service, Port = _version },
            Check = new HealthCheck { Node = _node, CheckId = "ttl", Type = "ttl", Status = CheckStatus.Passing, ServiceId = service, Output = $"{_version}" },
        });
    }

    public async Task OpenSessionAsync()
    {
        var session = new Session { Node = _node, Ttl = $"{2 * s_renewal.TotalSeconds}s", NodeChecks = ["ttl"] };
        var request = new SessionRequest { Datacenter = Datacenter, Token = token, Op = SessionRequest.Create, Session = session };
        _session = (await CallAsync(SessionMethods.Apply.Call, request)).Value;
    }

    /// <summary>Runs the blocking queries and renews the session until the run is stopped.</summary>
    public Task LiveAsync() => Task.WhenAll(
        WatchAsync(s_health, new() { ServiceName = Service(0) }, () => _notified.TrySetResult(Stopwatch.GetTimestamp())),
        WatchAsync(s_health, new() { ServiceName = Service((number / Instances) + 1) }),
        WatchAsync(s_health, new() { ServiceName = Service((number / Instances) + 2) }),
        WatchAsync(KvsMethods.Get.Call, new() { Key = Encoding.ASCII.GetBytes($"nodes/{_node}") }),
        WatchAsync(KvsMethods.List.Call, new() { Key = Encoding.ASCII.GetBytes($"config/{Service(number / Instances)}/") }),
        KeepSessionAsync());

    /// <summary>Returns whether the servers still have the session and the last acknowledged registration.</summary>
    public async Task<bool> IsWholeAsync()
    {
        var request = new NodeSpecificRequest { Datacenter = Datacenter, Token = token, Node = _node };
        return await RenewAsync() && (await CallAsync(HealthMethods.NodeChecks.Call, request)).Value is [var check] && check.Output == $"{_version}";
    }

    private static string Service(int number) => $"service-{number}";

    /// <summary>The pool keeps one connection per server name, so each client uses a different name.</summary>
    private static RpcServerAddress Server(int number, string host, int port) =>
        new(Datacenter, $"{host}-{number}", new IPEndPoint(IPAddress.Parse(host), port), ProtocolVersion: 2);

    private async Task<bool> RenewAsync()
    {
        var request = new SessionSpecificRequest { Datacenter = Datacenter, Token = token, SessionId = _session };
        return (await CallAsync(SessionMethods.Renew.Call, request)).Value is not null;
    }

    private async Task KeepSessionAsync()
    {
        await Task.Delay(s_renewal * (number - options.FirstClient) / options.Connections, stop);
        while (await RenewAsync()) await Task.Delay(s_renewal, stop);
    }

    private async Task WatchAsync<TRequest, T>(RpcMethodCall<TRequest, RpcResult<T>> method, TRequest request, Action? changed = null)
        where TRequest : QueryRequest
    {
        request.Datacenter = Datacenter;
        request.Token = token;
        while (true)
        {
            ulong index = (await CallAsync(method, request)).Meta.Index;
            if (index > request.MinQueryIndex) changed?.Invoke();
            request.MinQueryIndex = index;
        }
    }

    /// <summary>Sends an RPC. A failed RPC is retried, on the second server if one is configured.</summary>
    private async Task<TReply> CallAsync<TRequest, TReply>(RpcMethodCall<TRequest, TReply> method, TRequest request)
    {
        long? failed = null;
        while (true)
        {
            RpcResponse<TReply> response = await pool.CallAsync(_server, method, request, stop);
            if (response.IsSuccess) return response.Value;
            stop.ThrowIfCancellationRequested();
            if (Stopwatch.GetElapsedTime(failed ??= Stopwatch.GetTimestamp()) > s_timeout)
                throw new InvalidOperationException($"{_node}: {response.Error}");
            if (options.NextHost.Length > 0) _server = Server(number, options.NextHost, options.Port);
            await Task.Delay(s_pause * (1 + Random.Shared.NextDouble()), stop);
        }
    }
}
