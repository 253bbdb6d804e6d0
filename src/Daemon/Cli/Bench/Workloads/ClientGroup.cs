using System.Collections.Concurrent;
using System.Net;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>The simulated clients of this process, with their connections. Disposing the group cancels its operations.</summary>
internal sealed class ClientGroup : IAsyncDisposable
{
    private const int Concurrency = 256;

    /// <summary>Few enough that no TLS handshake times out while the servers and the load generator saturate the machine.</summary>
    private const int ConcurrentDials = 32;

    private static readonly TimeSpan s_termTimeout = TimeSpan.FromSeconds(10);

    private readonly ClientGroupSettings _settings;
    private readonly TlsSource? _tls;

    /// <summary>One for each source address.</summary>
    private readonly RpcPool[] _pools;
    private readonly TimerWheel _timers = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly List<SimulatedClient> _clients = [];
    private readonly ConcurrentQueue<Task> _running = [];

    /// <exception cref="CallFailedException">A TLS file is invalid.</exception>
    public ClientGroup(ClientGroupSettings settings)
    {
        _settings = settings;
        if (settings.Tls is not null) PlatformTls.ReleaseIdleBuffers();
        _tls = settings.Tls is null ? null
            : TlsSource.TryLoad(settings.Tls, NullLogger.Instance, out string? error) ?? throw new CallFailedException(error!);
        _pools = settings.Sources.Count == 0 ? [CreatePool()] : [.. settings.Sources.Select(CreatePool)];
    }

    public int Count => _clients.Count;

    /// <summary>Opens that many further connections from the default address, and closes them. Returns the first error, or null.</summary>
    public async Task<string?> ProbeAsync(IPEndPoint server, int connections)
    {
        await using RpcPool pool = CreatePool();
        string? error = null;
        for (int i = 0; i < connections; i++) error ??= await PingAsync(pool, _settings.GetAddress(server, i));
        return error;
    }

    /// <summary>Adds clients, which only connect. Returns the first error, or null.</summary>
    public async Task<string?> ConnectAsync(int count)
    {
        SimulatedClient[] added = [.. Enumerable.Range(_settings.FirstNumber + Count, count)
            .Select(number => new SimulatedClient(number, _settings, GetPool(number), _stop.Token))];
        _clients.AddRange(added);
        string? first = null;
        await ForEachAsync(added, ConcurrentDials, async client =>
        {
            if (first is null && await PingAsync(client.Pool, client.Server) is { } error) first = error;
        });
        return first;
    }

    /// <summary>Registers the added clients, and then starts their blocking queries.</summary>
    /// <exception cref="CallFailedException">A client's RPC was denied, or has failed for too long.</exception>
    public async Task StartAsync(Action<string>? reportProgress = null)
    {
        int registered = _running.Count;
        List<SimulatedClient> added = _clients[registered..];
        await ForEachAsync(added, Concurrency, async client =>
        {
            await client.RegisterAsync();
            reportProgress?.Invoke($"{Interlocked.Increment(ref registered)} clients registered");
        });
        await ForEachAsync(added, Concurrency, async client =>
        {
            _running.Enqueue(await client.StartAsync());
            reportProgress?.Invoke($"{_running.Count} clients started");
        });
    }

    /// <summary>Returns the timestamps at which the next change to the commonly watched service reaches each client.</summary>
    public Task<long>[] ExpectChange()
    {
        ulong current = _clients.Max(static client => client.Index);
        return [.. _clients.Select(client => client.ExpectIndexAbove(current))];
    }

    /// <summary>Returns how many clients have lost their session or registration.</summary>
    public async Task<int> CountLostAsync()
    {
        int lost = 0;
        await ForEachAsync(_clients, Concurrency, async client => Interlocked.Add(ref lost, await client.IsIntactAsync() ? 0 : 1));
        return lost;
    }

    /// <summary>Returns the highest Raft term in the logs of the servers that reply, or 0 if none does.</summary>
    public async Task<ulong> ReadTermAsync()
    {
        await using RpcPool pool = CreatePool();
        using var timeout = new CancellationTokenSource(s_termTimeout);
        return (await Task.WhenAll(_settings.Servers.Select(async server =>
            await pool.CallAsync(_settings.GetAddress(server, 0), StatusMethods.RaftStats.Call, default, timeout.Token)
                is { IsSuccess: true } response ? response.Value.Value.LastTerm : 0))).Max();
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_running);
        foreach (RpcPool pool in _pools) await pool.DisposeAsync();
        _stop.Dispose();
        _timers.Dispose();
    }

    /// <summary>Consecutive clients use different servers, so the address changes after each round of the servers.</summary>
    private RpcPool GetPool(int client) => _pools[client / _settings.Servers.Count % _pools.Length];

    private RpcPool CreatePool(IPAddress? source = null) => new(
        new RpcDialer(new TcpDialer(_tls, source, PinnedBlockPool.Small) { Timeout = BenchTarget.Timeout }),
        new RpcPoolSettings { Datacenter = _settings.Datacenter, IdleTime = TimeSpan.Zero }, _timers, NullLogger.Instance);

    private async Task<string?> PingAsync(RpcPool pool, RpcServerAddress server)
    {
        using var timeout = new TimeoutSource(BenchTarget.Timeout, TimeProvider.System, _stop.Token);
        RpcResponse<RpcResult<bool>> response = await pool.CallAsync(server, StatusMethods.Ping.Call, default, timeout.Token);
        return response.IsSuccess ? null : $"{server.EndPoint}: {(timeout.IsCancellationRequested ? "no reply" : response.Error)}";
    }

    private Task ForEachAsync(IEnumerable<SimulatedClient> clients, int concurrency, Func<SimulatedClient, Task> work) =>
        Parallel.ForEachAsync(
            clients, new ParallelOptions { MaxDegreeOfParallelism = concurrency, CancellationToken = _stop.Token },
            (client, _) => new ValueTask(work(client)));
}
