using System.Net;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Client;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Tests.Cache;
using Consul.Fast.Daemon.Tests.Http;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Client;

/// <summary>A client agent's catalog and health API, with conditional reads to one RPC port. Records the latest patch.</summary>
internal sealed class ConditionalClient : IMethodBinder, IAsyncDisposable
{
    private readonly TimerWheel _timers = new();
    private readonly HeldResults _held = new(new FakeTimeProvider());
    private readonly RpcPool _pool;
    private readonly AgentCache _cache;
    private HttpTestServer _http = null!;

    private ConditionalClient(IPEndPoint server)
    {
        Server = server;
        _pool = new RpcPool(new RpcDialer(new TcpDialer()), new RpcPoolSettings { Datacenter = "dc1" }, _timers, NullLogger.Instance);
        Services = new RpcServices(this, snapshots: null!);
        _cache = Caches.Create(Services);
    }

    public IPEndPoint Server { get; set; }

    public RpcServices Services { get; }

    public HttpClient Http => _http.Client;

    public RowPatch? LastPatch { get; private set; }

    public bool WasUnchanged => LastPatch is { Runs.Count: 0 };

    /// <summary>The number of rows that the latest patch took from its reply.</summary>
    public int ReceivedRows => LastPatch!.Runs.Chunk(2).Where(static run => run[0] == RowPatch.FromReply).Sum(static run => run[1]);

    public static async Task<ConditionalClient> StartAsync(IPEndPoint server)
    {
        var client = new ConditionalClient(server);
        client._http = await HttpTestServer.StartAsync(
            routes =>
            {
                var memory = new ResponseCacheBudget();
                new CatalogEndpoint(client.Services, client._cache, memory).Map(routes);
                new KvEndpoint(client.Services, memory).Map(routes);
                new HealthEndpoint(client.Services, client._cache, views: null, memory).Map(routes);
            },
            new HttpOptions { Node = new() { Name = "c1", Datacenter = "dc1" } });
        return client;
    }

    public Func<TRequest, ValueTask<RpcResult<TReply>>> Bind<TRequest, TReply>(ServiceMethod<TRequest, TReply> method) => _held.Wrap(
        method,
        async request =>
        {
            var address = new RpcServerAddress("dc1", Server.ToString(), Server, 2);
            RpcResponse<RpcResult<TReply>> response = await _pool.CallAsync(address, method.Call, request);
            LastPatch = response.Value.Meta.Patch;
            return response.Error is { } error ? RpcResult<TReply>.Fail(error) : response.Value;
        });

    public async Task<Reply> GetAsync(string target, string secret)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, target);
        request.Headers.Add("X-Consul-Token", secret);
        using HttpResponseMessage response = await _http.Client.SendAsync(request);
        return new Reply((int)response.StatusCode, await response.Content.ReadAsStringAsync(), response.Headers, response.Content.Headers);
    }

    public async ValueTask DisposeAsync()
    {
        await _http.DisposeAsync();
        _cache.Dispose();
        await _pool.DisposeAsync();
        _timers.Dispose();
    }
}
