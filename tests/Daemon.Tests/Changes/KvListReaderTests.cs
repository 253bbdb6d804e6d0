using System.Text;
using Consul.Fast.Daemon.Cache.Changes;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Tests.Server;
using ListResult = Consul.Fast.Net.Rpc.RpcResult<System.Collections.Generic.IReadOnlyList<Consul.Fast.Storage.Records.KvRow>>;

namespace Consul.Fast.Daemon.Tests.Changes;

/// <summary>Which RPCs a client agent sends for blocking queries of a prefix, and what it holds.</summary>
public sealed class KvListReaderTests : IAsyncLifetime, IDisposable
{
    private const int Limit = 16 * 1024, ListingBytes = 3500;

    private TestServer _server = null!;
    private KvListClient _client = null!;
    private ulong _index;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync();
        _client = new KvListClient(_server.PortServices, Limit);
        await SetAsync("a/padding", new string('.', ListingBytes));
        await SetAsync("a/key", "0");
        _index = _server.Store.Current.LastIndex;
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        Dispose();
    }

    public void Dispose() => _client.Dispose();

    [Fact]
    public async Task Watchers_share_two_replies_and_one_list()
    {
        Task<ListResult>[] watchers = [await WaitAsync(), .. Enumerable.Range(0, 99).Select(_ => ReadAsync(_index))];
        await SetAsync("a/key", "1");
        ListResult[] results = await Task.WhenAll(watchers);
        Assert.Equal(("1", "resync 1 0"), (GetValue(results[0]), _client.TakeReplies()));
        Assert.All(results, result => Assert.Same(results[0].Value, result.Value));
    }

    [Fact]
    public async Task Request_is_not_served_from_a_reply_that_predates_it()
    {
        Task<ListResult> first = await WaitAsync();
        TaskCompletionSource computed = new(), delivered = new();
        _client.Intercept = async reply =>
        {
            computed.TrySetResult();
            await delivered.Task;
            return reply;
        };
        await SetAsync("a/key", "1");
        await computed.Task.WaitAsync(Until.Deadline);
        await SetAsync("a/key", "2");
        Task<ListResult> second = ReadAsync(_index);
        delivered.SetResult();
        Assert.Equal(("1", "2"), (GetValue(await first), GetValue(await second)));
    }

    [Fact]
    public async Task Joined_requests_keep_their_own_wait_time_and_outlast_the_first()
    {
        using var disconnect = new CancellationTokenSource();
        Task<ListResult> first = await WaitAsync(disconnect.Token);
        Task<ListResult> brief = ReadAsync(_index, TimeSpan.FromSeconds(1)), last = ReadAsync(_index);
        _client.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(("0", _index), (GetValue(await brief), (await brief).Meta.Index));

        await disconnect.CancelAsync();
        Assert.Equal(RpcErrors.Canceled, (await first).Error);
        await Until.True(() => _server.Store.Watches.Sleeping == 1);
        await SetAsync("a/key", "1");
        Assert.Equal("1", GetValue(await last));
    }

    [Fact]
    public async Task Failure_reaches_every_request_and_keeps_the_rows()
    {
        Task<ListResult>[] watchers = [await WaitAsync(), ReadAsync(_index)];
        _client.Intercept = static _ => Task.FromResult(RpcResult<KvListChanges>.Fail(RpcErrors.NoLeader));
        await SetAsync("a/key", "1");
        Assert.All(await Task.WhenAll(watchers), static result => Assert.Equal(RpcErrors.NoLeader, result.Error));

        _client.Intercept = Task.FromResult;
        Assert.Equal(("1", "resync error error 1"), (GetValue(await ReadAsync(_index)), _client.TakeReplies()));
    }

    [Fact]
    public async Task Only_the_last_change_to_a_key_is_sent()
    {
        await ReadAsync(1);
        for (int i = 1; i <= 5; i++) await SetAsync("a/key", $"{i}");
        Assert.Equal(("5", "resync 1"), (GetValue(await ReadAsync(_index)), _client.TakeReplies()));
    }

    [Fact]
    public async Task Position_outside_the_change_log_resends_nothing_and_keeps_waiting()
    {
        await ReadAsync(1);
        await SetAsync("a/key", "1");
        _index = (await ReadAsync(_index)).Meta.Index;
        for (int i = 0; i < 9; i++) await SetAsync("other", new string((char)('a' + i), 500_000));
        Task<ListResult> waiting = await WaitAsync();
        await SetAsync("a/key", "2");
        Assert.Equal(("2", "resync 1 revalidated 1"), (GetValue(await waiting), _client.TakeReplies()));
    }

    [Theory]
    [InlineData(100)]
    [InlineData(Limit / 4)]
    public async Task Prefix_that_is_too_small_or_too_large_is_listed_until_it_fits(int padding)
    {
        await SetAsync("a/padding", new string('.', padding));
        await ReadAsync(1);
        await ReadAsync(1);
        Assert.Equal(("resync list", 0), (_client.TakeReplies(), _client.Listings.Bytes));

        await SetAsync("a/padding", new string('.', ListingBytes));
        for (int i = 0; i < 3; i++) await ReadAsync(1);
        Assert.Equal("list resync 0", _client.TakeReplies());
    }

    [Fact]
    public async Task Rows_are_bounded_and_dropped_when_idle()
    {
        Task<ListResult> waiting = await WaitAsync();
        long bytes = _client.Listings.Bytes;
        for (int token = 0; token < 10; token++) Assert.Equal("0", GetValue(await ReadAsync(1, token: $"{token}")));
        Assert.Equal((11, Limit / bytes * bytes), (_client.Listings.Count, _client.Listings.Bytes));

        _client.Time.Advance(KvListings.IdleTime);
        Assert.Equal((1, bytes), (_client.Listings.Count, _client.Listings.Bytes));
        await SetAsync("a/key", "1");
        await waiting;
        _client.Time.Advance(KvListings.IdleTime);
        Assert.Equal((0, 0), (_client.Listings.Count, _client.Listings.Bytes));
    }

    [Fact]
    public async Task Servers_without_the_method_get_the_ordinary_read()
    {
        _client.HasOutdatedServers = true;
        Assert.Equal(("0", "list"), (GetValue(await ReadAsync(1)), _client.TakeReplies()));

        _client.HasOutdatedServers = false;
        _client.Intercept = static _ => Task.FromResult(RpcResult<KvListChanges>.Fail("rpc: can't find method KVS.ListChanges"));
        Assert.Equal(("0", "error list"), (GetValue(await ReadAsync(1)), _client.TakeReplies()));
        Assert.Equal(("0", "list"), (GetValue(await ReadAsync(1, token: "other")), _client.TakeReplies()));

        _client.Intercept = Task.FromResult;
        _client.Time.Advance(KvListings.SuspensionTime);
        Assert.Equal(("0", "resync"), (GetValue(await ReadAsync(1)), _client.TakeReplies()));
    }

    [Fact]
    public async Task Server_that_is_behind_the_position_gets_the_ordinary_read()
    {
        await ReadAsync(1);
        _client.Intercept = static _ => Task.FromResult(RpcResult<KvListChanges>.Ok(new KvListChanges { Behind = true }));
        Assert.Equal(("0", "resync 0 list", 0), (GetValue(await ReadAsync(1)), _client.TakeReplies(), _client.Listings.Bytes));
    }

    private static string GetValue(ListResult result) => result.Error ?? Encoding.UTF8.GetString(result.Value[0].Value!);

    private async Task SetAsync(string key, string value) => Assert.Equal(200, (await _server.PutAsync($"/v1/kv/{key}", value)).Status);

    private Task<ListResult> ReadAsync(ulong index, TimeSpan wait = default, string token = "", CancellationToken cancellation = default)
    {
        var request = new KeyRequest { Key = "a/"u8.ToArray(), MinQueryIndex = index, MaxQueryTime = wait, Token = token };
        request.Cancellation = cancellation;
        return _client.Reader.ReadAsync(request).AsTask().WaitAsync(Until.Deadline, CancellationToken.None);
    }

    /// <summary>Returns a pending request once it waits on the server.</summary>
    private async Task<Task<ListResult>> WaitAsync(CancellationToken cancellation = default)
    {
        Task<ListResult> waiting = ReadAsync(_index, cancellation: cancellation);
        await Until.True(() => _server.Store.Watches.Sleeping == 1);
        return waiting;
    }
}
