using System.Text;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>The size limit of the KV store, on a store that starts with one key of 80,000 bytes.</summary>
public sealed class KvStoreQuotaTests : IAsyncLifetime
{
    private const int Length = 80_000;

    private TestServer _server = null!;

    private long Size => _server.KvQuota.Measure(_server.Store.Current);

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync();
        await AcceptAsync("/v1/kv/big", Value(Length));
    }

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public async Task Writes_that_grow_a_full_store_are_rejected_until_a_key_is_deleted()
    {
        string session = await _server.CreateSessionAsync();
        await AcceptAsync($"/v1/kv/lock?acquire={session}");
        await AcceptAsync("/v1/kv/small");
        FillUp();
        int proposals = _server.Raft.Proposals;
        await RejectAsync("/v1/kv/new");
        await RejectAsync("/v1/kv/new?cas=0");
        await RejectAsync("/v1/kv/small?ttl=1h");
        await RejectAsync("/v1/kv/big", Value(Length + 1));
        await RejectAsync($"/v1/kv/new?acquire={session}", Value(KvStoreQuota.LockValueMax + 1));
        await RejectAsync($"/v1/kv/lock?release={session}", Value(KvStoreQuota.LockValueMax + 1));
        await RejectAsync("/v1/txn", $"[{Op("set", "new")}]");
        await RejectAsync("/v1/txn", $"[{Op("lock", "other", session: session)},{Op("set", "new")}]");
        Assert.Equal(proposals, _server.Raft.Proposals);
        Assert.Equal(8, _server.Metrics.All().Single(static series => series.Name == "consul.kvs.store.rejected").ReadTotals().Total);
        Assert.Equal(200, (await _server.DeleteAsync("/v1/kv/big")).Status);
        await AcceptAsync("/v1/kv/new", Value(Length / 2));
    }

    [Fact]
    public async Task Everything_else_continues_far_above_the_limit()
    {
        await AcceptAsync("/v1/kv/ttl?ttl=1h", "1");
        _server.KvQuota.ConfiguredLimit = Length / 4;
        string session = await _server.CreateSessionAsync();
        await AcceptAsync("/v1/kv/big", Value(Length, 'w'));
        await AcceptAsync("/v1/kv/big?ttl=1h", Value(Length - 1));
        await AcceptAsync("/v1/kv-refresh/ttl");
        await AcceptAsync($"/v1/kv/big?acquire={session}", Value(Length - 1));
        await AcceptAsync($"/v1/kv/lock?acquire={session}", "me");
        await AcceptAsync($"/v1/kv/lock?release={session}", "nobody");
        await AcceptAsync($"/v1/kv/ttl?acquire={session}", "1");
        await AcceptAsync($"/v1/kv/semaphore/.lock?cas=0&flags={KvLimits.SemaphoreFlags}", """{"Limit":2}""");
        await AcceptAsync("/v1/txn", $"[{Op("lock", "other", session: session)},{Op("get", "ttl")}]");
        await AcceptAsync("/v1/catalog/register", """{"Node":"m","Address":"10.0.0.1"}""");
        Assert.Equal("false", (await AcceptAsync("/v1/kv/ttl?cas=0", Value(100))).Body.Trim());
        await RejectAsync("/v1/kv/new");
    }

    [Fact]
    public async Task Transaction_is_judged_by_its_net_growth()
    {
        FillUp();
        await RejectAsync("/v1/txn", $"[{Op("delete", "big")},{Op("delete", "big")},{Op("set", "a", Length)},{Op("set", "b", Length)}]");
        await RejectAsync("/v1/txn", $"[{Op("delete", "big")},{Op("set", "big", Length)},{Op("set", "a")}]");
        await AcceptAsync("/v1/txn", $"[{Op("set", "new", Length)},{Op("delete-tree", "b")}]");
    }

    [Fact]
    public async Task Locks_on_new_keys_stop_at_an_eighth_above_the_limit()
    {
        string session = await _server.CreateSessionAsync();
        long limit = FillUp();
        int count = 0;
        while (count < 1000 && (await _server.PutAsync($"/v1/kv/locks/{count}?acquire={session}", "me")).Status == 200) count++;
        Assert.InRange(Size - limit, (limit / 8) - 400, limit / 8);
        await RejectAsync($"/v1/kv/locks/new?acquire={session}");
        await AcceptAsync($"/v1/kv/locks/0?release={session}", "me");
        await AcceptAsync($"/v1/kv/locks/0?acquire={session}", "me");
    }

    [Fact]
    public async Task Small_writes_below_a_held_locks_folder_use_half_of_the_space_for_locks()
    {
        string session = await _server.CreateSessionAsync();
        await AcceptAsync($"/v1/kv/root-lock?acquire={session}");
        long limit = FillUp();
        await RejectAsync("/v1/kv/vault/core/leader/a");
        await AcceptAsync($"/v1/kv/vault/core/lock?acquire={session}");

        await AcceptAsync("/v1/kv/vault/core/leader/a", Value(1000));
        await AcceptAsync("/v1/txn", $"[{Op("set", "vault/core/leader/b")},{Op("get", "big")}]");
        await RejectAsync("/v1/txn", $"[{Op("set", "vault/core/leader/c")},{Op("set", "vault/lease")}]");
        await RejectAsync("/v1/kv/vault/core/large", Value(KvStoreQuota.LockValueMax + 1));
        await RejectAsync("/v1/kv/vault/corea");
        await RejectAsync("/v1/kv/new");
        int count = 0;
        while (count < 1000 && (await _server.PutAsync($"/v1/kv/vault/core/{count}", "x")).Status == 200) count++;
        Assert.InRange(Size - limit, (limit / 16) - 100, limit / 16);
        await AcceptAsync($"/v1/kv/other/lock?acquire={session}", "me");
    }

    [Fact]
    public async Task Writes_below_a_lock_add_little_to_a_store_that_is_already_above_its_limit()
    {
        await AcceptAsync($"/v1/kv/app/lock?acquire={await _server.CreateSessionAsync()}");
        for (int i = 0; i < 10; i++) await AcceptAsync($"/v1/kv/large/{i}", Value(500_000));
        long size = Size;
        _server.KvQuota.ConfiguredLimit = size / 2;

        int count = 0;
        while (count < 100 && (await _server.PutAsync($"/v1/kv/app/jobs/{count}", Value(4000))).Status == 200) count++;

        Assert.InRange(Size - size, 60_000, 64 * 1024);
    }

    /// <summary>A changed limit has the effect of an election. A memory limit of 8 MB gives the store a share of 3 MB.</summary>
    [Theory]
    [InlineData(8_000_000, 8_000_000 / 512)]
    [InlineData(80_000_000, 2_000_000 / 8)]
    public async Task Locks_get_their_full_space_again_only_while_the_store_fits_its_memory(long memoryLimit, long space)
    {
        await _server.DisposeAsync();
        _server = await TestServer.StartAsync(memoryLimit: memoryLimit);
        string session = await _server.CreateSessionAsync();
        _server.KvQuota.ConfiguredLimit = -1;
        for (int i = 0; i < 8; i++) await AcceptAsync($"/v1/kv/large/{i}", Value(500_000));
        long size = Size;
        _server.KvQuota.ConfiguredLimit = 2_000_000;

        int count = 0;
        while (count < 100 && (await _server.PutAsync($"/v1/kv/locks/{count}?acquire={session}", Value(4000))).Status == 200) count++;

        Assert.InRange(Size - size, space - 5000, space);
    }

    [Fact]
    public async Task Locks_that_were_lost_can_be_acquired_again_in_a_store_that_has_outgrown_its_memory()
    {
        await _server.DisposeAsync();
        _server = await TestServer.StartAsync(memoryLimit: 8_000_000);
        string session = await _server.CreateSessionAsync();
        _server.KvQuota.ConfiguredLimit = -1;
        for (int i = 0; i < 8; i++) await AcceptAsync($"/v1/kv/large/{i}", Value(500_000));
        for (int i = 0; i < 40; i++) await AcceptAsync($"/v1/kv/locks/{i}?acquire={session}", Value(4000));
        _server.KvQuota.ConfiguredLimit = 0;
        await RejectAsync("/v1/kv/new");

        await _server.DeleteAsync("/v1/kv/locks/?recurse");

        for (int i = 0; i < 40; i++) await AcceptAsync($"/v1/kv/locks/{i}?acquire={session}", Value(4000));
    }

    /// <summary>The store's share of the memory is 6,000 bytes, and a sixteenth is 1,000.</summary>
    [Theory]
    [InlineData(0, 1000)]
    [InlineData(8000, 1000)]
    [InlineData(4500, 1500)]
    [InlineData(2000, 2000)]
    public async Task Keys_of_tombstones_count_only_beyond_the_memory_that_is_left_for_them(long limit, long uncounted)
    {
        await _server.DisposeAsync();
        _server = await TestServer.StartAsync(memoryLimit: 16_000);
        _server.KvQuota.ConfiguredLimit = -1;
        string key = new('k', 2000);
        await AcceptAsync($"/v1/kv/{key}");
        await _server.DeleteAsync($"/v1/kv/{key}");

        _server.KvQuota.ConfiguredLimit = limit;

        Assert.Equal(KvStoreSize.Measure(_server.Store.Current) - uncounted, Size);
    }

    [Theory]
    [InlineData("PUT", "/v1/kv/app/last?release=SESSION")]
    [InlineData("PUT", "/v1/session/destroy/SESSION")]
    [InlineData("DELETE", "/v1/kv/app/last")]
    [InlineData("DELETE", "/v1/kv/app/?recurse")]
    [InlineData("DELETE", "/v1/kv/?recurse")]
    public async Task Folder_has_space_until_its_last_lock_ends(string method, string target)
    {
        string session = await _server.CreateSessionAsync();
        await AcceptAsync($"/v1/kv/app/first?acquire={session}");
        await AcceptAsync($"/v1/kv/app/last?acquire={session}");
        await AcceptAsync($"/v1/kv/app/first?release={session}");
        byte[] snapshot = await _server.Http.Client.GetByteArrayAsync(new Uri("/v1/snapshot", UriKind.Relative));
        Assert.Equal(200, (await _server.PutAsync("/v1/snapshot", snapshot)).Status);
        FillUp();
        await AcceptAsync("/v1/kv/app/held");

        Assert.Equal(200, (await _server.SendAsync(new HttpMethod(method), target.Replace("SESSION", session), [])).Status);

        _server.KvQuota.ConfiguredLimit = -1;
        await AcceptAsync("/v1/kv/big", Value(Length));
        FillUp();
        await RejectAsync("/v1/kv/app/new");
    }

    [Theory]
    [InlineData(Length, true)]
    [InlineData(2 * Length, false)]
    [InlineData(-1, false)]
    public async Task Restore_warns_of_a_full_store(long limit, bool warns)
    {
        byte[] snapshot = await _server.Http.Client.GetByteArrayAsync(new Uri("/v1/snapshot", UriKind.Relative));
        _server.KvQuota.ConfiguredLimit = limit;

        Reply reply = await _server.PutAsync("/v1/snapshot", snapshot);

        Assert.Equal((200, warns), (reply.Status, reply.Body.Contains("raise limits.kv_max_store_size", StringComparison.Ordinal)));
    }

    [Fact]
    public void Writes_in_flight_share_the_free_space()
    {
        _server.KvQuota.ConfiguredLimit = Size + 100_000;
        KvStoreQuota.Reservation[] writes = [.. Enumerable.Range(0, 20).Select(n => _server.KvQuota.Reserve(Set($"new/{n}", 10_000)))];
        Assert.Equal(9, writes.Count(static write => write.Error is null));
        foreach (KvStoreQuota.Reservation write in writes) write.Dispose();
        Assert.Null(_server.KvQuota.Reserve(Set("new", 99_000)).Error);
    }

    [Fact]
    public void Rewrites_in_flight_do_not_fill_the_store()
    {
        _server.KvQuota.ConfiguredLimit = Size + 1_000_000;
        for (int i = 0; i < 50; i++) Assert.Null(_server.KvQuota.Reserve(Set("big", Length)).Error);
        Assert.Null(_server.KvQuota.Reserve(Set("new", 400_000)).Error);
    }

    [Fact]
    public async Task History_counts_until_its_rule_is_deleted()
    {
        await AcceptAsync("/v1/operator/kv-history/");
        string session = await _server.CreateSessionAsync();
        await AcceptAsync($"/v1/kv/lock?acquire={session}", "me");
        await AcceptAsync("/v1/kv/ttl?ttl=1h", "1");
        await AcceptAsync("/v1/kv/big", Value(Length, 'w'));
        Assert.InRange(FillUp(), 2 * Length, 3 * Length);
        await RejectAsync("/v1/kv/big", Value(Length));
        await AcceptAsync("/v1/kv/big", Value(Length, 'w'));
        await AcceptAsync("/v1/kv/ttl?ttl=1h", "1");
        await AcceptAsync($"/v1/kv/lock?release={session}");
        Assert.Equal(200, (await _server.DeleteAsync("/v1/kv/big")).Status);
        await RejectAsync("/v1/kv/new");
        await RejectAsync("/v1/kv-rollback/big?at=previous");
        await AcceptAsync("/v1/kv-rollback/big?at=previous&dry-run");
        Assert.Equal(200, (await _server.DeleteAsync("/v1/operator/kv-history/")).Status);
        await AcceptAsync("/v1/kv/big", Value(Length));
    }

    [Theory]
    [InlineData("""{"MaxVersions":2}""")]
    [InlineData("""{"MaxBytes":200000}""")]
    public async Task Rewrites_continue_once_the_history_has_stopped_growing(string rule)
    {
        await AcceptAsync("/v1/operator/kv-history/", rule);
        foreach (char letter in "abc") await AcceptAsync("/v1/kv/big", Value(Length, letter));
        long limit = FillUp();
        foreach (char letter in "def") await AcceptAsync("/v1/kv/big", Value(Length, letter));
        await AcceptAsync("/v1/kv-rollback/big?at=previous");
        Assert.Equal(limit, Size);
    }

    [Fact]
    public async Task Restore_is_accepted_with_the_same_size_and_leaves_space_for_locks()
    {
        await AcceptAsync("/v1/operator/kv-history/");
        await AcceptAsync("/v1/kv/big?ttl=1h", Value(Length, 'w'));
        await AcceptAsync("/v1/kv/deleted");
        await _server.DeleteAsync("/v1/kv/deleted");
        string session = await _server.CreateSessionAsync();
        await AcceptAsync($"/v1/kv/lock?acquire={session}");
        long size = KvStoreSize.Measure(_server.Store.Current);
        byte[] snapshot = await _server.Http.Client.GetByteArrayAsync(new Uri("/v1/snapshot", UriKind.Relative));
        await _server.DeleteAsync("/v1/operator/kv-history/");
        await _server.DeleteAsync("/v1/kv/?recurse");
        _server.KvQuota.ConfiguredLimit = Length / 4;
        await RejectAsync("/v1/kv/big", Value(Length));

        Assert.Equal(200, (await _server.PutAsync("/v1/snapshot", snapshot)).Status);

        Assert.Equal(size, KvStoreSize.Measure(_server.Store.Current));
        await RejectAsync("/v1/kv/new");
        await AcceptAsync($"/v1/kv/new?acquire={session}");
    }

    [Theory]
    [InlineData("/v1/kv/new", "1")]
    [InlineData("/v1/txn", """[{"KV":{"Verb":"set","Key":"new"}}]""")]
    public async Task Retry_of_an_applied_write_gets_its_first_result(string target, string body)
    {
        Reply first = await SendAsync();
        await _server.DeleteAsync("/v1/kv/new");
        FillUp();
        Reply retry = await SendAsync();
        Assert.Equal((200, first.Body), (retry.Status, retry.Body));

        Task<Reply> SendAsync() => _server.SendAsync(HttpMethod.Put, target, Encoding.UTF8.GetBytes(body), ("Idempotency-Key", "once"));
    }

    [Fact]
    public async Task Negative_limit_turns_the_check_off()
    {
        _server.KvQuota.ConfiguredLimit = -1;
        Assert.Equal(0, _server.KvQuota.Limit);
        await AcceptAsync("/v1/kv/new", Value(Length));
    }

    [Fact]
    public async Task Check_does_not_allocate_far_from_the_limit()
    {
        await AcceptAsync("/v1/operator/kv-history/");
        KvsRequest request = Set("new", 100);
        _server.KvQuota.Reserve(request).Dispose();
        long before = GC.GetAllocatedBytesForCurrentThread();
        _server.KvQuota.Reserve(request).Dispose();
        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
    }

    private static string Value(int length, char letter = 'v') => new(letter, length);

    private static KvsRequest Set(string key, int length) =>
        new() { Op = KvsOp.Set, DirEnt = new DirEntry { Key = Encoding.UTF8.GetBytes(key), Value = new byte[length] } };

    private static string Op(string verb, string key, int length = 0, string session = "") =>
        $$$"""{"KV":{"Verb":"{{{verb}}}","Key":"{{{key}}}","Value":"{{{Convert.ToBase64String(new byte[length])}}}","Session":"{{{session}}}"}}""";

    /// <summary>Sets the limit to the current size, and returns it.</summary>
    private long FillUp()
    {
        // The size depends on whether a limit is configured.
        _server.KvQuota.ConfiguredLimit = 1;
        return _server.KvQuota.ConfiguredLimit = Size;
    }

    private async Task<Reply> AcceptAsync(string target, string body = "")
    {
        Reply reply = await _server.PutAsync(target, body);
        Assert.True(reply.Status == 200, $"{target}: {reply.Status} {reply.Body}");
        return reply;
    }

    private async Task RejectAsync(string target, string body = "")
    {
        Reply reply = await _server.PutAsync(target, body);
        Assert.Equal((507, KvLimits.DescribeFullStore(_server.KvQuota.Limit)), (reply.Status, reply.Body));
    }
}
