using System.Buffers;
using System.Text;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.Tests.Tables;

/// <summary>Compares the KV table with a plain tree of entry objects.</summary>
public sealed class KvTableTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 12)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Table_behaves_like_a_tree_of_objects(int seed)
    {
        var random = new Random(seed);
        var table = new KvTableEdit(KvTable.Empty);
        var model = new ByteMapEdit<DirEntry>(ByteMap<DirEntry>.Empty);
        List<(KvTable Table, ByteMap<DirEntry> Model)> versions = [(table.Freeze(), model.Freeze())];
        for (ulong index = 1; index <= 6000; index++)
        {
            byte[] key = CreateKey(random);
            // The table grows in the first half, and shrinks in the second.
            switch (random.Next(1000))
            {
                case < 2:
                    versions.Add((table.Freeze(), model.Freeze()));
                    break;
                case 2:
                    table.Reset(versions[^1].Table);
                    model.Reset(versions[^1].Model);
                    break;
                case < 8:
                    byte[] prefix = key[..Math.Max(0, key.Length - random.Next(3))];
                    table.RemovePrefix(prefix);
                    model.RemovePrefix(prefix);
                    break;
                case var number when number < (index <= 3000 ? 100 : 750):
                    ByteMapRange<DirEntry> next = new(model.Root, [], key);
                    if (next.MoveNext() && random.Next(8) > 0) key = next.CurrentValue.Key;
                    table.Remove(key);
                    model.Remove(key);
                    break;
                default:
                    DirEntry entry = CreateEntry(random, key, index);
                    table.Set(entry);
                    model.Set(key, entry);
                    break;
            }

            AssertSame(model.Get(key), table.Get(key));
        }

        versions.Add((table.Freeze(), model.Freeze()));
        foreach ((KvTable version, ByteMap<DirEntry> expected) in versions) AssertSame(expected, version, random);
    }

    /// <summary>Writes to neighboring keys share a draft, while rows are read and versions are frozen or restored.</summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public void Writes_never_modify_a_leaf_that_a_version_or_a_row_can_see(int seed)
    {
        var random = new Random(seed);
        var table = new KvTableEdit(KvTable.Empty);
        var model = new ByteMapEdit<DirEntry>(ByteMap<DirEntry>.Empty);
        List<(KvTable Table, ByteMap<DirEntry> Model)> versions = [(table.Freeze(), model.Freeze())];
        var contents = new Dictionary<byte[], byte[]>();
        int position = 0;
        for (ulong index = 1; index <= 3000; index++)
        {
            position = random.Next(15) == 0 ? random.Next(300) : Math.Max(0, position + random.Next(-2, 4));
            byte[] key = Encoding.ASCII.GetBytes($"key/{position:D3}");
            switch (random.Next(100))
            {
                case < 4:
                    versions.Add((table.Freeze(), model.Freeze()));
                    foreach (byte[] leaf in GetValues(versions[^1].Table.Leaves)) Remember(leaf);
                    break;
                case 4:
                    table.Reset(versions[^1].Table);
                    model.Reset(versions[^1].Model);
                    break;
                case 5:
                    table.RemovePrefix(key.AsSpan(..^1));
                    model.RemovePrefix(key.AsSpan(..^1));
                    break;
                case < 9:
                    KvRange rows = table.WithPrefix(key.AsSpan(..^1));
                    foreach (ByteMapEntry<DirEntry> expected in model.WithPrefix(key.AsSpan(..^1)))
                        Check(expected.Value, rows.MoveNext() ? rows.Current : default(KvRow?));
                    Assert.False(rows.MoveNext());
                    break;
                case < 35:
                    table.Remove(key);
                    model.Remove(key);
                    break;
                default:
                    DirEntry entry = random.Next(10) == 0 ? CreateEntry(random, key, index)
                        : new DirEntry { Key = key, Value = random.GetItems<byte>([1, 2], random.Next(1, 60)), ModifyIndex = index };
                    table.Set(entry);
                    model.Set(key, entry);
                    break;
            }

            Check(model.Get(key), table.Get(key));
        }

        Assert.All(contents, static each => Assert.True(each.Key.AsSpan().SequenceEqual(each.Value)));
        foreach ((KvTable version, ByteMap<DirEntry> expected) in versions.Where(static (_, number) => number % 10 == 0))
            AssertSame(expected, version, random);

        void Remember(byte[] leaf) => contents[leaf] = contents.GetValueOrDefault(leaf) ?? [.. leaf];

        void Check(DirEntry? expected, KvRow? found)
        {
            AssertSame(expected, found);
            if (found is { } row) Remember(row.KeySegment.Array!);
        }
    }

    [Fact]
    public void Consecutive_writes_to_a_leaf_copy_it_once()
    {
        DirEntry[] entries = [.. CreateSequence(14)];
        var table = new KvTableEdit(Create(entries));
        int leafBytes = Assert.Single(GetValues(table.Freeze().Leaves)).Length;

        long allocated = Allocations.Least(() =>
        {
            foreach (DirEntry entry in entries) table.Set(entry);
            table.Freeze();
        });

        Assert.InRange(allocated, leafBytes, 2 * leafBytes);
    }

    [Fact]
    public void Removal_of_a_missing_key_leaves_the_same_version()
    {
        KvTable version = Create(CreateSequence(10));
        var table = new KvTableEdit(version);
        table.Remove("a"u8);
        table.Remove("key/00003/"u8);
        Assert.Same(version, table.Freeze());
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Loader_accepts_keys_in_any_order_over_any_earlier_table(int seed)
    {
        var random = new Random(seed);
        KvTable earlier = Create(CreateEntries(random, 1000));
        List<DirEntry> entries = [.. earlier.Enumerate().Where(_ => random.Next(20) > 0).Select(static row => row.Value.ToEntry())];
        entries.AddRange(CreateEntries(random, 100));
        entries.Sort(static (left, right) => left.Key.AsSpan().SequenceCompareTo(right.Key));
        foreach (DirEntry stray in CreateEntries(random, seed % 3)) entries.Insert(random.Next(entries.Count), stray);
        var model = new ByteMapEdit<DirEntry>(ByteMap<DirEntry>.Empty);
        foreach (DirEntry entry in entries) model.Set(entry.Key, entry);

        AssertSame(model.Freeze(), Load(entries, earlier), random);
    }

    [Fact]
    public void Loader_shares_everything_that_is_unchanged()
    {
        KvTable earlier = Create(CreateEntries(new Random(1), 2000).Where(static entry => entry.Key.Length > 0));
        List<DirEntry> entries = [.. earlier.Enumerate().Select(static row => DirEntryView.From(row.Value).ToEntry())];
        int changed = entries.FindIndex(entries.Count / 2, static entry => PackedRow.CanHold(DirEntryView.From(entry)));
        entries[changed] = new DirEntry { Key = entries[changed].Key, ModifyIndex = 9999 };

        KvTable loaded = Load(entries, earlier);

        Assert.Single(GetValues(loaded.Leaves).Except(GetValues(earlier.Leaves)));
        Assert.Empty(GetValues(loaded.Objects).Except(GetValues(earlier.Objects)));
    }

    [Fact]
    public void Sparse_survivors_share_leaves()
    {
        var table = new KvTableEdit(Create(CreateSequence(10_000)));
        foreach (DirEntry entry in CreateSequence(10_000).Where(static (_, number) => number % 20 != 0)) table.Remove(entry.Key);
        Assert.InRange(table.Freeze().Leaves.Count, 1, 500 / 4);
    }

    [Fact]
    public void Rewrite_of_a_neighbor_leaves_a_row_equal()
    {
        var table = new KvTableEdit(Create(CreateSequence(10)));
        KvRow before = table.Get("key/00003"u8)!.Value;
        table.Set(new DirEntry { Key = [.. "key/00004"u8], ModifyIndex = 99 });
        KvRow after = table.Get("key/00003"u8)!.Value;
        Assert.Equal((before, before.GetHashCode()), (after, after.GetHashCode()));
        Assert.Equal((before, before.GetHashCode()), (new KvRow(after.ToEntry()), new KvRow(after.ToEntry()).GetHashCode()));
    }

    /// <summary>After a restore, the same key and index can have other contents.</summary>
    [Fact]
    public void Rows_with_the_same_index_differ_by_any_other_field()
    {
        byte[] key = [.. "key"u8];
        DirEntry[] entries =
        [
            new() { Key = key }, new() { Key = key, Value = [1] }, new() { Key = key, Flags = 1 }, new() { Key = key, CreateIndex = 1 },
            new() { Key = key, LockIndex = 1 }, new() { Key = key, Session = "s" }, new DirEntry { Key = key }.With(new KvExpiry(1, 1)),
        ];
        KvRow[] rows = [.. entries.Select(entry => Create([entry]).Get(key)!.Value)];
        Assert.Equal(entries.Length, rows.Distinct().Count());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(50)]
    public void Detached_list_retains_at_most_twice_its_size(int stride)
    {
        KvTable table = Create(CreateSequence(2000));
        List<KvRow> rows = [.. table.Enumerate().Where((_, number) => number % stride == 0).Select(static row => row.Value)];
        List<KvRow> detached = KvRow.Detach([.. rows]);

        Assert.Equal(rows, detached);
        byte[][] arrays = [.. detached.Select(static row => row.KeySegment.Array!).Distinct()];
        Assert.InRange(arrays.Sum(static array => array.Length), 1, 2 * rows.Sum(static row => PackedRow.Measure(DirEntryView.From(row))));
        Assert.Equal(stride == 1, arrays.Intersect(GetValues(table.Leaves)).Any());
    }

    private static IEnumerable<T> GetValues<T>(ByteMap<T> map) => map.Enumerate().Select(static row => row.Value);

    private static KvTable Create(IEnumerable<DirEntry> entries)
    {
        var table = new KvTableEdit(KvTable.Empty);
        foreach (DirEntry entry in entries) table.Set(entry);
        return table.Freeze();
    }

    private static KvTable Load(List<DirEntry> entries, KvTable earlier)
    {
        var table = new KvTableEdit(KvTable.Empty);
        var loader = new KvTableLoader(table, earlier);
        foreach (DirEntry entry in entries) loader.Add(DirEntryView.From(entry));
        loader.Flush();
        return table.Freeze();
    }

    private static IEnumerable<DirEntry> CreateSequence(int count) => Enumerable.Range(0, count)
        .Select(static number => new DirEntry { Key = Encoding.ASCII.GetBytes($"key/{number:D5}"), Value = new byte[100], ModifyIndex = 1 });

    private static List<DirEntry> CreateEntries(Random random, int count) =>
        [.. Enumerable.Range(1, count).Select(index => CreateEntry(random, CreateKey(random), (ulong)index))];

    /// <summary>Few letters make keys collide and extend each other.</summary>
    private static byte[] CreateKey(Random random)
    {
        byte[] key = random.GetItems<byte>([0, (byte)'/', (byte)'a', (byte)'b', 255], random.Next(100) == 0 ? random.Next(3) : random.Next(3, 7));
        return random.Next(50) == 0 ? [.. key, .. new byte[300]] : key;
    }

    private static DirEntry CreateEntry(Random random, byte[] key, ulong index)
    {
        int length = random.Next(20) switch
        {
            0 => 0,
            1 => PackedRow.ContentMax - key.Length + random.Next(-1, 2),
            2 => random.Next(KvLeaf.BytesMax),
            _ => random.Next(200),
        };
        byte[] value = new byte[length];
        random.NextBytes(value);
        return new DirEntry
        {
            Key = key,
            Value = length == 0 ? null : value,
            Flags = random.Next(2) == 0 ? 0 : ulong.MaxValue - index,
            LockIndex = random.Next(30) == 0 ? index : 0,
            Session = random.Next(30) == 0 ? "session" : "",
            CreateIndex = index / 2,
            ModifyIndex = index,
        }.With(random.Next(30) == 0 ? new KvExpiry(1, (long)index) : null);
    }

    private static void AssertSame(ByteMap<DirEntry> expected, KvTable table, Random random)
    {
        Assert.Equal((expected.Count, GetValues(expected).Sum(static entry => KvTable.Measure(entry))), (table.Count, table.Bytes));
        Assert.Equal(GetValues(expected).Select(static entry => new KvRow(entry)), table.Enumerate().Select(static row => row.Value));
        foreach (ByteMapEntry<KvRow> row in table.Enumerate()) AssertSame(expected.Get(row.Key), table.Get(row.Key));
        Assert.All(GetValues(table.Leaves), static leaf => Assert.True(leaf.Length > 0 && KvLeaf.FindSplit(leaf) == 0));
        for (int i = 0; i < 20; i++)
        {
            byte[] start = CreateKey(random), prefix = start[..random.Next(Math.Min(start.Length, 4) + 1)];
            KvRange rows = table.WithPrefix(prefix, start);
            foreach (ByteMapEntry<DirEntry> entry in expected.WithPrefix(prefix, start)) Assert.True(rows.MoveNext() && rows.Current == entry.Value);
            Assert.False(rows.MoveNext());
        }
    }

    private static void AssertSame(DirEntry? expected, KvRow? found)
    {
        Assert.Equal(expected is null, found is null);
        if (found is not { } row) return;
        ArrayBufferWriter<byte> left = new(), right = new();
        DirEntryCodec.Write(new MsgPackWriter(left), expected);
        KvRowCodec.Write(new MsgPackWriter(right), row);
        Assert.Equal(left.WrittenSpan, right.WrittenSpan);
    }
}
