using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Tests.State;

public sealed class KvCommandTests : IDisposable
{
    private readonly StateFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Set_stores_and_keeps_the_create_index()
    {
        Assert.Null(_fixture.Kv(KvsOp.Set, "a", "1", flags: 42));
        Assert.Null(_fixture.Kv(KvsOp.Set, "a", "2"));
        DirEntry entry = _fixture.Get("a")!;
        Assert.Equal((1ul, 2ul, 0ul), (entry.CreateIndex, entry.ModifyIndex, entry.Flags));
        Assert.Equal("2", Encoding.UTF8.GetString(entry.Value!));
        Assert.Equal(2ul, _fixture.State.IndexOf("kvs"));
        Assert.Equal(2ul, _fixture.State.KvTableIndex);
    }

    [Fact]
    public void Set_without_a_change_keeps_the_index()
    {
        _fixture.Kv(KvsOp.Set, "a", "");
        _fixture.Kv(KvsOp.Set, "a", null);
        Assert.Equal(1ul, _fixture.Get("a")!.ModifyIndex);
        Assert.Equal(1ul, _fixture.State.IndexOf("kvs"));
        Assert.Null(_fixture.Get("a")!.Value);
    }

    [Fact]
    public void Set_takes_the_lock_index_of_the_request_and_no_session()
    {
        _fixture.Apply(new KvsRequest { Op = KvsOp.Set, DirEnt = new DirEntry { Key = "a"u8.ToArray(), LockIndex = 3, Session = "s" } });
        Assert.Equal(3ul, _fixture.Get("a")!.LockIndex);
        Assert.Equal("", _fixture.Get("a")!.Session);
    }

    [Fact]
    public void Delete_leaves_a_tombstone_and_a_missing_key_changes_nothing()
    {
        _fixture.Kv(KvsOp.Set, "a", "1");
        Assert.Null(_fixture.Kv(KvsOp.Delete, "b"));
        Assert.Equal(0ul, _fixture.State.IndexOf("tombstones"));
        Assert.Null(_fixture.Kv(KvsOp.Delete, "a"));
        Assert.Null(_fixture.Get("a"));
        Assert.Equal((3ul, 3ul), (_fixture.State.IndexOf("tombstones"), _fixture.State.IndexOf("kvs")));
        Assert.Equal(3ul, _fixture.State.KvList("a"u8, null).Index);
    }

    [Theory]
    [InlineData("a", 2ul, false)]
    [InlineData("a", 1ul, true)]
    [InlineData("missing", 7ul, true)]
    public void Delete_cas_compares_the_index(string key, ulong modifyIndex, bool verdict)
    {
        _fixture.Kv(KvsOp.Set, "a", "1");
        Assert.Equal(verdict, _fixture.Kv(KvsOp.DeleteCas, key, modifyIndex: modifyIndex));
        Assert.Equal(key == "a" && verdict, _fixture.Get("a") is null);
    }

    [Theory]
    [InlineData("a", 0ul, false)]
    [InlineData("a", 1ul, true)]
    [InlineData("a", 2ul, false)]
    [InlineData("new", 0ul, true)]
    [InlineData("new", 1ul, false)]
    public void Cas_compares_the_index(string key, ulong modifyIndex, bool verdict)
    {
        _fixture.Kv(KvsOp.Set, "a", "1");
        Assert.Equal(verdict, _fixture.Kv(KvsOp.Cas, key, "2", modifyIndex));
        Assert.Equal(verdict, _fixture.Get(key)?.ModifyIndex == 2);
    }

    [Fact]
    public void Delete_tree_leaves_one_tombstone_for_the_prefix()
    {
        _fixture.Kv(KvsOp.Set, "t/1", "1");
        _fixture.Kv(KvsOp.Set, "t/2", "2");
        _fixture.Kv(KvsOp.Set, "u", "3");
        Assert.Null(_fixture.Kv(KvsOp.DeleteTree, "none/"));
        Assert.Equal(3ul, _fixture.State.KvTableIndex);
        Assert.Null(_fixture.Kv(KvsOp.DeleteTree, "t/"));
        Assert.Equal(5ul, _fixture.State.KvList("t/"u8, null).Index);
        Assert.Equal(1, _fixture.State.Tables.Tombstones.Count);
        Assert.Single(_fixture.State.KvList(default, null).Value);
        Assert.Equal(5ul, _fixture.State.KvList("t/1"u8, null).Index);
    }

    [Fact]
    public void Delete_tree_of_everything_leaves_no_tombstone()
    {
        _fixture.Kv(KvsOp.Set, "a", "1");
        _fixture.Kv(KvsOp.DeleteTree, "");
        Assert.Equal(0, _fixture.State.Tables.Tombstones.Count);
        Assert.Equal((2ul, 0ul), (_fixture.State.IndexOf("kvs"), _fixture.State.IndexOf("tombstones")));
    }

    [Fact]
    public void List_index_is_the_newest_under_the_prefix()
    {
        _fixture.Kv(KvsOp.Set, "a/1", "1");
        _fixture.Kv(KvsOp.Set, "b/1", "1");
        Assert.Equal(1ul, _fixture.State.KvList("a/"u8, null).Index);
        Assert.Equal(2ul, _fixture.State.KvList(default, null).Index);
        Assert.Equal(2ul, _fixture.State.KvList("none"u8, null).Index);
    }

    [Fact]
    public void Reaping_removes_old_tombstones_and_moves_no_index()
    {
        _fixture.Kv(KvsOp.Set, "a", "1");
        _fixture.Kv(KvsOp.Set, "b", "1");
        _fixture.Kv(KvsOp.Delete, "a");
        _fixture.Kv(KvsOp.Delete, "b");
        Assert.Null(_fixture.Apply(new TombstoneRequest { ReapIndex = 3 }));
        Assert.Equal(1, _fixture.State.Tables.Tombstones.Count);
        Assert.Equal((4ul, 4ul), (_fixture.State.IndexOf("kvs"), _fixture.State.IndexOf("tombstones")));
    }

    [Fact]
    public void Lock_counts_acquisitions_and_excludes_other_sessions()
    {
        const string Other = "00000000-8c45-05d3-a882-c594ea925431";
        _fixture.Register("n1");
        _fixture.CreateSession("n1");
        _fixture.CreateSession("n1", id: Other);
        Assert.Equal(true, _fixture.Kv(KvsOp.Lock, "k", "1", session: StateFixture.SessionId));
        Assert.Equal(1ul, _fixture.Get("k")!.LockIndex);
        Assert.Equal(true, _fixture.Kv(KvsOp.Lock, "k", "2", session: StateFixture.SessionId));
        Assert.Equal(1ul, _fixture.Get("k")!.LockIndex);
        Assert.Equal(false, _fixture.Kv(KvsOp.Lock, "k", "3", session: Other));
        Assert.Equal(false, _fixture.Kv(KvsOp.Unlock, "k", "3", session: Other));
        Assert.Equal(true, _fixture.Kv(KvsOp.Unlock, "k", "4", session: StateFixture.SessionId));
        Assert.Equal(("", 1ul), (_fixture.Get("k")!.Session, _fixture.Get("k")!.LockIndex));
        Assert.Equal(true, _fixture.Kv(KvsOp.Lock, "k", "5", session: Other));
        Assert.Equal(2ul, _fixture.Get("k")!.LockIndex);
        _fixture.Kv(KvsOp.Set, "k", "6");
        Assert.Equal(Other, _fixture.Get("k")!.Session);
    }

    [Theory]
    [InlineData(KvsOp.Lock, "", "missing session")]
    [InlineData(KvsOp.Unlock, "", "missing session")]
    [InlineData(KvsOp.Lock, "x", "failed session lookup: index error: UUID must be 36 characters")]
    [InlineData(KvsOp.Lock, StateFixture.SessionId, "invalid session \"" + StateFixture.SessionId + "\"")]
    [InlineData("bogus", "", "Invalid KVS operation 'bogus'")]
    public void Errors_are_reported_and_change_nothing(string op, string session, string error)
    {
        Assert.Equal(new ApplyError(error), _fixture.Kv(op, "k", "1", session: session));
        Assert.Equal(0, _fixture.State.Tables.Kv.Count);
    }

    [Fact]
    public void Get_allocates_nothing()
    {
        for (int i = 0; i < 1000; i++) _fixture.Kv(KvsOp.Set, "key/" + i, "value");
        byte[] key = "key/500"u8.ToArray();
        Assert.NotNull(_fixture.State.KvGet(key, null));
        Allocations.AssertNone(() =>
        {
            for (int i = 0; i < 100; i++) _ = _fixture.Store.Current.KvGet(key, null);
        });
    }

    [Fact]
    public void Walking_a_prefix_allocates_nothing()
    {
        for (int i = 0; i < 1000; i++) _fixture.Kv(KvsOp.Set, "key/" + i, "value");
        Assert.Equal(111, Walk());
        Allocations.AssertNone(() => Walk());

        int Walk()
        {
            int found = 0;
            foreach (KvRow entry in _fixture.State.KvWalk("key/1"u8, null)) found += entry.Key.Length > 0 ? 1 : 0;
            return found;
        }
    }
}
