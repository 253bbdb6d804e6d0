using System.Text;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server.Replication;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Server.Replication;

/// <summary>
/// Replicates <c>src/</c> to <c>dst/</c> round by round, between two datacenters with ACLs. The source does not report its rules.
/// </summary>
public abstract class KvReplicatorTests(long pageBytes) : IAsyncLifetime
{
    private const string ReadAll = """key_prefix "src/" { policy = "read" }""";

    private KvReplicationRule _rule = new("dc1", "src/", "dst/") { Excludes = ["src/local/"] };
    private ReplicationFixture _fixture = null!;
    private KvReplicator _replicator = null!;

    private IReadOnlyList<KvRow> Copies => _fixture.Secondary.Store.Current.KvList("dst/"u8, null).Value;

    private string Keys => string.Join(' ', Copies.Select(static entry => Encoding.UTF8.GetString(entry.Key["dst/".Length..])));

    private string Values => string.Join(' ', Copies.Select(static entry => Encoding.UTF8.GetString(entry.Value)));

    public async ValueTask InitializeAsync()
    {
        _fixture = await ReplicationFixture.StartAsync();
        await _fixture.SetRulesAsync(ReadAll);
        await _fixture.PutAsync("/v1/kv/src/a?flags=7", "1");
        await _fixture.PutAsync("/v1/kv/src/b", "2");
        await ChangeLeaderAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _fixture.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public async Task Values_and_flags_are_replicated_without_TTLs_or_excluded_keys()
    {
        await WriteLocalAsync("dst/local/own");
        await _fixture.PutAsync("/v1/kv/src/c?ttl=1h", "3");
        await _fixture.PutAsync("/v1/kv/src/local/x", "4");
        await SyncAsync();
        Assert.Equal("a b c local/own", Keys);
        Assert.Equal((7ul, "1"), (Copies[0].Flags, Encoding.UTF8.GetString(Copies[0].Value!)));
        Assert.Null(Copies[2].Expiry);
        await ChangeLeaderAsync();
        Expect("a b c local/own");
    }

    [Fact]
    public async Task Transaction_stays_atomic_when_it_does_not_fit_behind_earlier_changes()
    {
        await SetInSourceAsync("src/first", KvDestination.OperationsMax - 1);
        await SetInSourceAsync("src/second", 2);
        await SyncAsync();
        Assert.Equal(Copies[^1].ModifyIndex, Copies[^2].ModifyIndex);
        Assert.NotEqual(Copies[^2].ModifyIndex, Copies[^3].ModifyIndex);
        await _fixture.DeleteAsync("/v1/kv/src/?recurse");
        await SyncAsync();
        Expect("");
    }

    [Fact]
    public async Task New_leader_applies_missed_deletes_and_repairs_local_writes()
    {
        await _fixture.DeleteAsync("/v1/kv/src/b");
        await WriteLocalAsync("dst/a");
        await WriteLocalAsync("dst/0");
        await ChangeLeaderAsync();
        Expect("a");
        Assert.Equal("1"u8.ToArray(), Copies[0].Value);
    }

    [Theory]
    [InlineData(KvsOp.Set, "dst/a")]
    [InlineData(KvsOp.Set, "dst/new")]
    [InlineData(KvsOp.Delete, "dst/b")]
    public async Task Local_write_is_repaired_without_a_change_in_the_source(string op, string key)
    {
        await WriteLocalAsync(key, op);
        await Until.True(async () =>
        {
            await SyncAsync();
            return Keys == "a b" && Copies[0].Value is [(byte)'1'];
        });
    }

    [Fact]
    public async Task Replicated_and_excluded_writes_are_not_local_writes()
    {
        var destination = new KvDestination(_rule, _fixture.Secondary.Store, _fixture.Secondary.Commands, _fixture.Secondary.KvQuota);
        var entry = new DirEntry { Key = "dst/c"u8.ToArray() };
        Assert.Null(await destination.WriteAsync([[new TxnOp { Kv = new(KvsOp.Set, entry) }]], default));
        await WriteLocalAsync("dst/local/own");
        await WriteLocalAsync("other");
        Assert.Equal((true, null), (destination.TryFindLocalWrite(out byte[]? key), key));

        // A write that changes nothing must not hide the local write before it.
        await WriteLocalAsync("dst/a");
        Assert.Null(await destination.WriteAsync([[new TxnOp { Kv = new(KvsOp.Set, entry) }]], default));
        Assert.True(destination.TryFindLocalWrite(out key));
        Assert.Equal("dst/a"u8.ToArray(), key);
    }

    [Fact]
    public async Task Empty_listing_deletes_nothing()
    {
        await _fixture.DeleteAsync("/v1/kv/src/?recurse");
        await ChangeLeaderAsync();
        Expect("a b", retained: 2, KvReplicator.EmptySource);
    }

    [Fact]
    public async Task Keys_hidden_by_ACLs_are_not_deleted()
    {
        await _fixture.SetRulesAsync(ReadAll + """ key "src/b" { policy = "deny" }""");
        await SyncAsync();
        Expect("a b", retained: 1, KvReplicator.HiddenKeys);

        await _fixture.SetRulesAsync("""operator = "read" """);
        await _replicator.ReplicateAsync(default);
        await _replicator.ReplicateAsync(default);
        Assert.Contains("needs key:read", _replicator.Status.Error, StringComparison.Ordinal);
        Assert.Equal("a b", Keys);

        await _fixture.SetRulesAsync(ReadAll);
        await SyncAsync();
        Expect("a b");
    }

    [Fact]
    public async Task Restored_source_deletes_nothing_until_both_sides_agree_again()
    {
        byte[] snapshot = await _fixture.SaveAsync();
        await _fixture.PutAsync("/v1/kv/src/c", "3");
        await SyncAsync();
        await _fixture.RestoreAsync(snapshot);
        await _fixture.PutAsync("/v1/kv/src/d", "4");
        await SyncAsync();
        Expect("a b c d", retained: 1, KvReplicator.UnknownHistory);
        await ChangeLeaderAsync();
        Expect("a b c d", retained: 1, KvReplicator.UnknownHistory);

        await _fixture.PutAsync("/v1/kv/src/c", "3");
        await ChangeLeaderAsync();
        await _fixture.DeleteAsync("/v1/kv/src/c");
        await ChangeLeaderAsync();
        Expect("a b d");
    }

    [Fact]
    public async Task Source_with_another_cluster_ID_deletes_nothing()
    {
        var id = new SystemMetadataEntry(SystemMetadataEntry.ClusterId, "rebuilt");
        await _fixture.Primary.Commands.ProposeAsync(new SystemMetadataRequest { Op = SystemMetadataRequest.Upsert, Entry = id });
        await _fixture.DeleteAsync("/v1/kv/src/b");
        await SyncAsync();
        Expect("a b", retained: 1, KvReplicator.UnknownHistory);
    }

    [Fact]
    public async Task Source_whose_index_went_backwards_deletes_nothing()
    {
        using var earlier = new MemoryStream();
        _fixture.Primary.Store.Capture().WriteTo(earlier, CancellationToken.None);
        await _fixture.PutAsync("/v1/kv/src/c", "3");
        await SyncAsync();
        // Unlike a snapshot restore, this leaves no trace, like a data directory that was rolled back.
        earlier.Position = 0;
        _fixture.Primary.Store.Restore(earlier);
        await ChangeLeaderAsync();
        Expect("a b c", retained: 1, KvReplicator.UnknownHistory);
        await _fixture.PutAsync("/v1/kv/src/d", "4");
        await ChangeLeaderAsync();
        Expect("a b c d", retained: 1, KvReplicator.UnknownHistory);
    }

    [Fact]
    public async Task Changed_rule_does_not_delete_existing_keys()
    {
        await WriteLocalAsync("dst/local/own");
        _rule = _rule with { Excludes = [], Token = AclFixture.Master };
        _fixture.Token = "";
        await ChangeLeaderAsync();
        Expect("a b local/own", retained: 1, KvReplicator.UnknownHistory);
    }

    [Fact]
    public async Task Unreachable_source_is_reported_and_caught_up_with()
    {
        _fixture.Secondary.Datacenters.Offline.Add("dc1");
        await _fixture.DeleteAsync("/v1/kv/src/a");
        await _replicator.ReplicateAsync(default);
        Assert.Equal((RpcErrors.DatacenterUnreachable, "a b"), (_replicator.Status.Error, Keys));
        await Until.True(() => _replicator.Status.LagSeconds > 0);
        _fixture.Secondary.Datacenters.Offline.Clear();
        await SyncAsync();
        Expect("b");
    }

    [Fact]
    public async Task Full_store_stops_replication_until_the_source_deletes_keys()
    {
        _fixture.Secondary.KvQuota.ConfiguredLimit = 1_000_000;
        await _fixture.PutAsync("/v1/kv/src/old", new string('v', 500_000));
        await SyncAsync();
        foreach (string key in (string[])["x", "y", "z"]) await _fixture.PutAsync($"/v1/kv/src/{key}", new string('v', 400_000));
        await _replicator.ReplicateAsync(default);
        Assert.StartsWith("failed to write the keys: KV store is full", _replicator.Status.Error, StringComparison.Ordinal);
        Expect("a b old x");

        // Neither the commit of z nor the write of y before the delete of the old key fits.
        await _fixture.DeleteAsync("/v1/kv/src/z");
        await _fixture.PutAsync("/v1/kv/src/z", new string('v', 150_000));
        await _fixture.DeleteAsync("/v1/kv/src/old");
        await _replicator.ReplicateAsync(default);
        await SyncAsync();
        Expect("a b x y z");
    }

    private void Expect(string keys, int retained = 0, string reason = "") =>
        Assert.Equal((keys, retained, reason), (Keys, _replicator.Status.RetainedKeys, _replicator.Status.RetainedReason));

    /// <summary>Continues with a new replicator, as a new leader does.</summary>
    private Task ChangeLeaderAsync()
    {
        CreateReplicator();
        return SyncAsync();
    }

    private void CreateReplicator()
    {
        TestServer server = _fixture.Secondary;
        var tracer = new KvUpstreamTracer(server, [_rule], server.OtherDatacenters, () => _fixture.Token);
        _replicator = new KvReplicator(_rule, server, server.Commands, server.OtherDatacenters, tracer, NullLogger.Instance)
        {
            PageBytes = pageBytes,
            RepairIntervalMin = TimeSpan.Zero,
            WaitTime = TimeSpan.FromMilliseconds(1),
        };
    }

    /// <summary>Runs two rounds, because the first may only discover that the source has changed its lineage.</summary>
    private async Task SyncAsync()
    {
        await _replicator.ReplicateAsync(default);
        await _replicator.ReplicateAsync(default);
        Assert.Equal(("", 0d), (_replicator.Status.Error, _replicator.Status.LagSeconds));
    }

    private async Task WriteLocalAsync(string key, string op = KvsOp.Set) => await _fixture.Secondary.Commands.ProposeAsync(
        new KvsRequest { Op = op, DirEnt = new DirEntry { Key = Encoding.UTF8.GetBytes(key) } });

    private async Task SetInSourceAsync(string prefix, int count)
    {
        IEnumerable<DirEntry> entries = Enumerable.Range(0, count).Select(n => new DirEntry { Key = Encoding.UTF8.GetBytes($"{prefix}/{n}") });
        TxnOp[] ops = [.. entries.Select(static entry => new TxnOp { Kv = new(KvsOp.Set, entry) })];
        await _fixture.Primary.Commands.ProposeAsync(new TxnRequest { Ops = ops });
    }

    /// <summary>The source sends all keys in one reply, as release 0.6.0 does.</summary>
    public sealed class WithoutPages() : KvReplicatorTests(pageBytes: 0);

    public sealed class WithOneKeyPerPage() : KvReplicatorTests(pageBytes: 1)
    {
        [Fact]
        public async Task Deletes_wait_for_the_last_page_and_an_interrupted_listing_resumes()
        {
            await _fixture.PutAsync("/v1/kv/src/c", "3");
            await _fixture.DeleteAsync("/v1/kv/src/a");
            await CopyFirstPageAsync();
            _fixture.Secondary.Datacenters.Offline.Add("dc1");
            await _replicator.ReplicateAsync(default);
            Assert.Equal((RpcErrors.DatacenterUnreachable, "a b"), (_replicator.Status.Error, Keys));
            _fixture.Secondary.Datacenters.Offline.Clear();
            Assert.Null(await _replicator.FollowAsync(default));
            Expect("b c");
        }

        [Fact]
        public async Task Comparison_does_not_split_a_transaction()
        {
            await WriteLocalAsync("dst/b");
            Assert.Null(await _replicator.FollowAsync(default));
            Assert.Null(await _replicator.FollowAsync(default));
            Assert.Equal("1 ", Values);
            await _fixture.PutAsync(
                "/v1/txn", """[{"KV":{"Verb":"set","Key":"src/a","Value":"Mw=="}},{"KV":{"Verb":"set","Key":"src/b","Value":"Mw=="}}]""");
            Assert.Null(await _replicator.FollowAsync(default));
            Assert.Equal(("3 3", Copies[0].ModifyIndex), (Values, Copies[1].ModifyIndex));
        }

        [Fact]
        public async Task Key_that_returns_after_its_page_is_not_deleted()
        {
            await _fixture.PutAsync("/v1/kv/src/c", "3");
            await _fixture.DeleteAsync("/v1/kv/src/a");
            await CopyFirstPageAsync();
            await _fixture.PutAsync("/v1/kv/src/a?flags=7", "1");
            await SyncAsync();
            Expect("a b c");
        }

        [Fact]
        public async Task Delete_during_a_listing_is_replicated_although_keys_are_retained()
        {
            await WriteLocalAsync("dst/local/own");
            _rule = _rule with { Excludes = [] };
            await CopyFirstPageAsync();
            await _fixture.DeleteAsync("/v1/kv/src/b");
            await SyncAsync();
            Expect("a local/own", retained: 1, KvReplicator.UnknownHistory);
        }

        [Fact]
        public async Task Token_that_is_narrowed_during_a_listing_deletes_nothing()
        {
            await CopyFirstPageAsync();
            await _fixture.SetRulesAsync(ReadAll + """ key "src/b" { policy = "deny" }""");
            await SyncAsync();
            Expect("a b", retained: 1, KvReplicator.HiddenKeys);
        }

        [Fact]
        public async Task Source_that_is_restored_during_a_listing_deletes_nothing()
        {
            byte[] snapshot = await _fixture.SaveAsync();
            await _fixture.PutAsync("/v1/kv/src/c", "3");
            await SyncAsync();
            await CopyFirstPageAsync();
            await _fixture.RestoreAsync(snapshot);
            await SyncAsync();
            Expect("a b c", retained: 1, KvReplicator.UnknownHistory);
        }

        [Fact]
        public async Task Interrupted_first_listing_leaves_no_key_behind()
        {
            await WriteLocalAsync("dst/", KvsOp.DeleteTree);
            _rule = _rule with { Excludes = [] };
            await CopyFirstPageAsync();
            Assert.Equal("a", Keys);
            await _fixture.DeleteAsync("/v1/kv/src/a");
            await ChangeLeaderAsync();
            Expect("b");
        }

        [Fact]
        public async Task Interrupted_listing_does_not_adopt_the_keys_of_later_pages()
        {
            await WriteLocalAsync("dst/local/own");
            _rule = _rule with { Excludes = [] };
            await CopyFirstPageAsync();
            await ChangeLeaderAsync();
            Expect("a b local/own", retained: 1, KvReplicator.UnknownHistory);
        }

        [Fact]
        public void Whole_listing_in_place_of_a_later_page_is_compared_from_that_page()
        {
            var destination = new KvDestination(_rule, _fixture.Secondary.Store, _fixture.Secondary.Commands, _fixture.Secondary.KvQuota);
            var listing = new KvChangeSet { Entries = _fixture.Primary.Store.Current.KvList("src/"u8, null).Value };
            KvDifference difference = destination.Compare(listing, "src/b"u8.ToArray());
            Assert.Equal((0, 0, 1), (difference.Writes.Count, difference.Deletes.Count, difference.Listed));
        }

        private async Task CopyFirstPageAsync()
        {
            CreateReplicator();
            Assert.Null(await _replicator.FollowAsync(default));
        }
    }
}
