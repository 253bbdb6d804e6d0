using System.Collections.Concurrent;
using Consul.Fast.Net.Rpc;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Perf.Load;

/// <summary>The simulated clients of this process, with their connections.</summary>
internal sealed class ClientGroup : IAsyncDisposable
{
    private const int Concurrency = 256;
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(2);

    private readonly TimerWheel _timers = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentBag<Task> _running = [];
    private readonly RpcPool _pool;

    public ClientGroup(LoadOptions options)
    {
        var settings = new RpcPoolSettings { Datacenter = SimulatedClient.Datacenter };
        _pool = new RpcPool(new RpcDialer(new TcpDialer(LoadTls(options))), settings, _timers, NullLogger.Instance);
        string[]? tokens = options.TokensFile.Length > 0 ? File.ReadAllLines(options.TokensFile) : null;
        IEnumerable<int> numbers = Enumerable.Range(options.FirstClient, options.Connections);
        Clients = [.. numbers.Select(number => new SimulatedClient(number, tokens?[number] ?? "", _pool, options, _stop.Token))];
    }

    public SimulatedClient[] Clients { get; }

    public Task EachAsync(Func<SimulatedClient, Task> work, int concurrency = Concurrency) => Parallel.ForEachAsync(
        Clients, new ParallelOptions { MaxDegreeOfParallelism = concurrency }, (client, _) => new ValueTask(work(client)));

    /// <summary>Creates the sessions and starts the blocking queries of the registered clients.</summary>
    public Task StartAsync() => EachAsync(async client =>
    {
        await client.OpenSessionAsync();
        Task first = client.NextChange();
        _running.Add(client.LiveAsync());
        await first.WaitAsync(s_timeout);
    });

    /// <summary>Returns the timestamps at which the next change to the commonly watched service reaches each client.</summary>
    public Task<long[]> ExpectChangeAsync() => Task.WhenAll(Clients.Select(static client => client.NextChange())).WaitAsync(s_timeout);

    /// <summary>Stops the clients, and returns how many had lost their session or registration.</summary>
    public async Task<int> StopAsync()
    {
        int lost = 0;
        await EachAsync(async client => Interlocked.Add(ref lost, await client.IsWholeAsync() ? 0 : 1));
        await _stop.CancelAsync();
        Task ended = Task.WhenAll(_running);
        await ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (ended.IsFaulted) await ended;
        return lost;
    }

    public async ValueTask DisposeAsync()
    {
        await _pool.DisposeAsync();
        _stop.Dispose();
        _timers.Dispose();
    }

    private static TlsContext? LoadTls(LoadOptions options) => options.Tls is { } settings
        ? TlsContext.TryLoad(settings, NullLogger.Instance, out string? error) ?? throw new InvalidOperationException(error)
        : null;
}
