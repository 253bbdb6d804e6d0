using System.Diagnostics;
using System.Text;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>
/// Simulates a client agent as a server sees it, without gossip: one connection, a node with a service and a TTL check, a renewed session,
/// and five blocking queries. Every ten clients share a service, and all clients watch the first service.
/// </summary>
internal sealed class SimulatedClient(int number, ClientGroupSettings settings, RpcPool pool, CancellationToken stop)
{
    /// <summary>The folders of the watched keys.</summary>
    public const string NodeKeys = "nodes/", ConfigKeys = "config/";

    private const string CheckId = "ttl";
    private const int Instances = 10;

    private static readonly TimeSpan s_renewal = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_backoff = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(1);

    /// <summary>Decodes only the reply's index, to leave the CPU to the server.</summary>
    private static readonly RpcMethodCall<ServiceSpecificRequest, RpcResult<bool>> s_health =
        new(HealthMethods.ServiceNodes.Name, ServiceSpecificRequestCodec.Write, ReplyForm.Metadata.Read);

    private readonly string _node = $"{settings.NamePrefix}client-{number}", _token = settings.GetToken(number);
    private readonly Lock _gate = new();
    private (ulong Index, TaskCompletionSource<long>? Arrival) _expected;
    private int _failovers;
    private string _session = "";

    public RpcPool Pool => pool;

    public RpcServerAddress Server { get; private set; } = settings.GetAddress(settings.Servers[number % settings.Servers.Count], number);

    /// <summary>The last received index of the commonly watched service.</summary>
    public ulong Index { get; private set; }

    /// <summary>Returns the timestamp at which the commonly watched service next arrives with a higher index.</summary>
    public Task<long> ExpectIndexAbove(ulong index)
    {
        var arrival = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate) _expected = (index, arrival);
        return arrival.Task;
    }

    /// <summary>Registers the node with its service and check.</summary>
    public async Task RegisterAsync()
    {
        string service = GetService(0);
        await RequireAsync(CatalogMethods.Register.Call, new RegisterRequest
        {
            Datacenter = settings.Datacenter,
            Token = _token,
            Node = _node,
            NodeMeta = settings.NodeMeta,
            Address = WorkloadRequests.GetAddress(number),
            Service = new NodeService { Id = service, Service = service, Port = 80 },
            Check = new HealthCheck { Node = _node, CheckId = CheckId, Type = "ttl", Status = CheckStatus.Passing, ServiceId = service },
        });
    }

    /// <summary>Creates the session and starts the blocking queries. The inner task ends when the client is stopped.</summary>
    public async Task<Task> StartAsync()
    {
        var session = new Session { Node = _node, Ttl = $"{2 * s_renewal.TotalSeconds}s", NodeChecks = [CheckId] };
        var create = new SessionRequest { Datacenter = settings.Datacenter, Token = _token, Op = SessionRequest.Create, Session = session };
        _session = (await RequireAsync(SessionMethods.Apply.Call, create)).Value;
        byte[] key = Encoding.UTF8.GetBytes(settings.KeyPrefix + NodeKeys + _node);
        byte[] prefix = Encoding.UTF8.GetBytes($"{settings.KeyPrefix}{ConfigKeys}{GetService(0)}/");
        Task[] queries = await Task.WhenAll(
            StartQueryAsync(s_health, new() { ServiceName = settings.GetService(0) }, isCommon: true),
            StartQueryAsync(s_health, new() { ServiceName = GetService(1) }),
            StartQueryAsync(s_health, new() { ServiceName = GetService(2) }),
            StartQueryAsync(KvsMethods.Get.Call, new() { Key = key }),
            StartQueryAsync(KvsMethods.List.Call, new() { Key = prefix }));
        return Task.WhenAll([.. queries, RenewSessionAsync()]);
    }

    /// <summary>Returns whether the servers still have the session and the registration.</summary>
    public async Task<bool> IsIntactAsync() => (await RequireAsync(SessionMethods.Renew.Call, CreateRenewal())).Value is not null
        && (await RequireAsync(HealthMethods.NodeChecks.Call, new() { Datacenter = settings.Datacenter, Token = _token, Node = _node }))
            .Value is [{ CheckId: CheckId }];

    private string GetService(int offset) => settings.GetService((number / Instances) + offset);

    private SessionSpecificRequest CreateRenewal() => new() { Datacenter = settings.Datacenter, Token = _token, SessionId = _session };

    private async Task RenewSessionAsync()
    {
        for (TimeSpan delay = s_renewal * Random.Shared.NextDouble(); !stop.IsCancellationRequested;)
        {
            await Task.Delay(delay, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            delay = (await CallAsync(SessionMethods.Renew.Call, CreateRenewal(), stop)).IsSuccess ? s_renewal : TimeSpan.Zero;
        }
    }

    private async Task<Task> StartQueryAsync<TRequest, T>(
        RpcMethodCall<TRequest, RpcResult<T>> method, TRequest query, bool isCommon = false)
        where TRequest : QueryRequest
    {
        (query.Datacenter, query.Token) = (settings.Datacenter, _token);
        // The first read goes to the leader, so that a follower that catches up is not mistaken for a change.
        Receive((await RequireAsync(method, query)).Meta.Index);
        query.AllowStale = settings.AllowStale;
        return WatchAsync();

        async Task WatchAsync()
        {
            while (!stop.IsCancellationRequested)
            {
                if (await CallAsync(method, query, stop) is { IsSuccess: true } response) Receive(response.Value.Meta.Index);
            }
        }

        void Receive(ulong index)
        {
            // A query with index 0 would not block.
            query.MinQueryIndex = Math.Max(1, index);
            if (!isCommon) return;
            lock (_gate)
            {
                Index = index;
                if (index > _expected.Index) _expected.Arrival?.TrySetResult(Stopwatch.GetTimestamp());
            }
        }
    }

    /// <summary>Retries an RPC until it succeeds.</summary>
    /// <exception cref="CallFailedException">The RPC was denied, or has not succeeded in time.</exception>
    private async Task<TReply> RequireAsync<TRequest, TReply>(RpcMethodCall<TRequest, TReply> method, TRequest request)
    {
        using var timeout = new TimeoutSource(s_timeout, TimeProvider.System, stop);
        string error = "no reply";
        while (!timeout.IsCancellationRequested && !RpcErrors.IsAclDenied(error))
        {
            RpcResponse<TReply> response = await CallAsync(method, request, timeout.Token);
            if (response.IsSuccess) return response.Value;
            if (response.Outcome != RpcOutcome.Canceled) error = response.Error!;
        }

        stop.ThrowIfCancellationRequested();
        string hint = _token.Length == 0 && RpcErrors.IsAclDenied(error) ? "; pass -token, because RPCs have no default token" : "";
        throw new CallFailedException($"{method.Name} of a simulated client failed: {error}{hint}");
    }

    /// <summary>Sends an RPC once. After a failure, it backs off, and selects the next server if the connection has failed.</summary>
    private async ValueTask<RpcResponse<TReply>> CallAsync<TRequest, TReply>(
        RpcMethodCall<TRequest, TReply> method, TRequest request, CancellationToken cancellation)
    {
        RpcServerAddress server = Server;
        RpcResponse<TReply> response = await pool.CallAsync(server, method, request, cancellation);
        if (response.IsSuccess || cancellation.IsCancellationRequested) return response;
        settings.Failed?.Invoke(response.Error!);
        lock (_gate)
        {
            if (response.Outcome != RpcOutcome.Rejected && ReferenceEquals(server, Server))
                Server = server with { EndPoint = settings.Servers[(number + ++_failovers) % settings.Servers.Count] };
        }

        await Task.Delay(s_backoff * (1 + Random.Shared.NextDouble()), cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return response;
    }
}
