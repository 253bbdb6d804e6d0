using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Rpc;

namespace Consul.Fast.Daemon.Tests.Cache;

/// <summary>Prepared queries cannot be refreshed by blocking queries, so the agent cache revalidates them on demand.</summary>
public sealed class CachedPreparedQueryTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly AgentCache _cache;
    private Task<RpcResult<PreparedQueryExecuteResponse>> _reply = Found("old");

    public CachedPreparedQueryTests() =>
        _cache = Caches.Create(new MethodTable().Serve(PreparedQueryMethods.Execute, _ => new(_reply)).AsServices(), _time);

    public void Dispose() => _cache.Dispose();

    [Fact]
    public async Task Result_expires_without_a_max_age()
    {
        await GetAsync();
        _reply = Found("new");
        Assert.Equal("old", await GetAsync());
        _time.Advance(2 * AgentCache.DefaultMaxAge);
        Assert.Equal("old", await GetAsync(maxAge: TimeSpan.FromMinutes(1)));
        Assert.Equal("new", await GetAsync());
    }

    [Theory]
    [InlineData(0, false, "old")]
    [InlineData(5, true, "old")]
    [InlineData(5, false, RpcErrors.NoServers)]
    public async Task Expired_result_outlasts_an_outage_unless_an_http_request_limits_its_age(int maxAge, bool isDns, string expected)
    {
        await GetAsync();
        _time.Advance(TimeSpan.FromHours(1));
        _reply = Failed(RpcErrors.NoServers);
        Assert.Equal(expected, await GetAsync(TimeSpan.FromSeconds(maxAge), isDns));
    }

    [Fact]
    public async Task Expired_result_is_served_while_the_servers_hang()
    {
        await GetAsync();
        _time.Advance(TimeSpan.FromHours(1));
        _reply = new TaskCompletionSource<RpcResult<PreparedQueryExecuteResponse>>().Task;
        Task<string> first = GetAsync();
        await _time.AdvanceUntil(TimeSpan.FromMilliseconds(100), () => first.IsCompleted);
        Assert.Equal(("old", "old"), (await first, await GetAsync()));
    }

    [Theory]
    [InlineData(PreparedQueryMethods.NotFound)]
    [InlineData(RpcErrors.TokenNotFound)]
    public async Task Deleted_query_or_token_evicts_the_result(string error)
    {
        await GetAsync();
        _time.Advance(TimeSpan.FromHours(1));
        _reply = Failed(error);
        Assert.Equal(error, await GetAsync());
        _reply = Failed(RpcErrors.NoServers);
        Assert.Equal(RpcErrors.NoServers, await GetAsync());
    }

    private static Task<RpcResult<PreparedQueryExecuteResponse>> Found(string service) => Task.FromResult(
        RpcResult<PreparedQueryExecuteResponse>.Ok(new() { Service = service }, new QueryMeta(1, TimeSpan.Zero, knownLeader: true)));

    private static Task<RpcResult<PreparedQueryExecuteResponse>> Failed(string error) =>
        Task.FromResult(RpcResult<PreparedQueryExecuteResponse>.Fail(error));

    /// <summary>Returns the service of the result, or the error.</summary>
    private async Task<string> GetAsync(TimeSpan maxAge = default, bool isDns = false)
    {
        var request = new PreparedQueryExecuteRequest { QueryIdOrName = "q", MaxAge = maxAge, IsUrgent = isDns };
        RpcResult<PreparedQueryExecuteResponse> result =
            (await _cache.GetAsync(CacheTypes.PreparedQuery, request).AsTask().WaitAsync(Until.Deadline)).Result;
        return result.Error ?? result.Value.Service;
    }
}
