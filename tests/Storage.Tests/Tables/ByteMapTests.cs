using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;
using CsCheck;

namespace Consul.Fast.Storage.Tests.Tables;

public sealed class ByteMapTests
{
    private static readonly byte[][] Beginnings =
    [
        [], [], [.. "222222222"u8], [.. "222222222\0\0\0"u8], [255, 255, 255, 255, 255, 255, 255, 255],
        [.. Enumerable.Repeat((byte)3, PackedKeys.MaxPackedLength - 2)],
    ];

    /// <summary>
    /// Short keys from a small alphabet, so that removals hit and prefixes match many keys. Some keys share a prefix longer than the key
    /// bytes that a node stores, and some of those are too long to be packed.
    /// </summary>
    private static readonly Gen<byte[]> Key = Gen.Select(
        Gen.Int[0, Beginnings.Length - 1], Gen.Byte[0, 5].Array[0, 5],
        static (beginning, end) => (byte[])[.. Beginnings[beginning], .. end]);

    private static readonly Gen<(int Kind, byte[] Key, int Value)> Step = Gen.Select(Gen.Int[0, 9], Key, Gen.Int);

    [Fact]
    public void Map_behaves_like_a_sorted_dictionary_and_old_versions_are_immutable()
    {
        Step.Array[0, 600].Holds(steps =>
        {
            var model = new SortedDictionary<byte[], int>(Comparer<byte[]>.Create(static (a, b) => a.AsSpan().SequenceCompareTo(b)));
            var edit = new ByteMapEdit<int>(ByteMap<int>.Empty);
            var versions = new List<(ByteMap<int> Map, KeyValuePair<byte[], int>[] Content)>();
            foreach ((int kind, byte[] key, int value) in steps)
            {
                switch (kind)
                {
                    case 0:
                        versions.Add((edit.Freeze(), [.. model]));
                        break;
                    case 1 when versions.Count > 0 && value % 4 == 0:
                        edit.Reset(versions[^1].Map);
                        model = new SortedDictionary<byte[], int>(model.Comparer);
                        foreach ((byte[] k, int v) in versions[^1].Content) model[k] = v;
                        break;
                    case 2 when value % 8 == 0:
                        byte[][] doomed = [.. model.Keys.Where(k => k.AsSpan().StartsWith(key))];
                        foreach (byte[] k in doomed) model.Remove(k);
                        Assert.Equal(doomed.Length, edit.RemovePrefix(key));
                        break;
                    case 3 or 4:
                        Assert.Equal(model.Remove(key), edit.Remove(key));
                        break;
                    default:
                        model[key] = value;
                        edit.Set(key, value);
                        break;
                }
            }

            versions.Add((edit.Freeze(), [.. model]));
            foreach ((ByteMap<int> map, KeyValuePair<byte[], int>[] content) in versions) AssertSame(content, map);
        }, rounds: 300);
    }

    [Fact]
    public void Prefix_walk_gives_exactly_the_keys_with_the_prefix()
    {
        Gen.Select(Key.Array[0, 400], Key).Holds((keys, prefix) =>
        {
            var edit = new ByteMapEdit<int>(ByteMap<int>.Empty);
            foreach (byte[] key in keys) edit.Set(key, 0);
            IEnumerable<byte[]> expected = keys.Distinct(BytesComparer.Instance)
                .Where(k => k.AsSpan().StartsWith(prefix))
                .Order(Comparer<byte[]>.Create(static (a, b) => a.AsSpan().SequenceCompareTo(b)));
            var actual = new List<byte[]>();
            foreach (ByteMapEntry<int> entry in edit.Freeze().WithPrefix(prefix)) actual.Add(entry.Key.ToArray());
            Assert.Equal(expected, actual);
        }, rounds: 300);
    }

    [Fact]
    public void Lookup_requires_an_exact_key_match()
    {
        var edit = new ByteMapEdit<int>(ByteMap<int>.Empty);
        for (int i = 0; i < 100; i++) edit.Set([.. "service/"u8, (byte)i, .. "/address"u8], i);
        ByteMap<int> map = edit.Freeze();
        Assert.Equal(42, map.Get([.. "service/"u8, 42, .. "/address"u8]));
        byte[][] missing =
        [
            [.. "Service/"u8, 42, .. "/address"u8], [.. "service/"u8, 42, .. "/addres"u8], [.. "service/"u8, 42, .. "/address\0"u8],
            [.. "service/"u8, 42], [42], [], [.. "service/"u8, 100, .. "/address"u8],
        ];
        foreach (byte[] key in missing) Assert.False(map.TryGet(key, out _));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Large_map_supports_lookup_iteration_and_removal(bool ascending)
    {
        const int Count = 20_000;
        var edit = new ByteMapEdit<int>(ByteMap<int>.Empty);
        for (int i = 0; i < Count; i++) edit.Set(GetKey(ascending ? i : Count - 1 - i), i);
        ByteMap<int> full = edit.Freeze();
        for (int i = 0; i < Count; i++) Assert.True(full.TryGet(GetKey(i), out _));
        int walked = 0;
        foreach (ByteMapEntry<int> entry in full.All()) Assert.Equal(GetKey(walked++), entry.Key);
        Assert.Equal(Count, walked);
        Assert.Equal(1000, edit.RemovePrefix("key/07"u8));
        Assert.False(edit.TryGet(GetKey(7500), out _));
        for (int i = 0; i < Count; i++) edit.Remove(GetKey(i));
        Assert.Equal(0, edit.Freeze().Count);
        Assert.Null(edit.Freeze().Root);
        Assert.Equal(Count, full.Count);
        Assert.True(full.TryGet(GetKey(7500), out _));
    }

    [Fact]
    public void Lookup_and_walk_allocate_nothing()
    {
        var edit = new ByteMapEdit<string>(ByteMap<string>.Empty);
        for (int i = 0; i < 5000; i++) edit.Set(GetKey(i), "x");
        ByteMap<string> map = edit.Freeze();
        byte[] key = GetKey(4321);
        int found = Use(map, key);
        Assert.Equal(11, found);
        Allocations.AssertNone(() =>
        {
            for (int i = 0; i < 100; i++) found += Use(map, key);
        });
        Assert.Equal(0, found % 11);
    }

    [Fact]
    public void Map_copies_keys_and_entries_outlive_changes()
    {
        var edit = new ByteMapEdit<int>(ByteMap<int>.Empty);
        byte[] key = [2, 2];
        edit.Set(key, 1);
        key[0] = 9;
        ByteMapRange<int> range = edit.WithPrefix([]);
        Assert.True(range.MoveNext());
        ByteMapEntry<int> entry = range.Current;
        edit.Set([1], 2);
        Assert.True(edit.Remove(entry.Key));
        Assert.Equal([2, 2], entry.Key.ToArray());
    }

    [Fact]
    public void Change_does_not_copy_long_keys_of_its_node()
    {
        const int LongKey = 100_000;
        var edit = new ByteMapEdit<int>(ByteMap<int>.Empty);
        for (int i = 1; i < ByteMapNode.Capacity; i++) edit.Set(new byte[LongKey + i], i);
        long allocated = Allocations.Least(() =>
        {
            edit.Set([1], 0);
            edit.Remove([1]);
        });
        Assert.InRange(allocated, 0, 1000);
    }

    private static int Use(ByteMap<string> map, byte[] key)
    {
        int found = map.TryGet(key, out _) ? 1 : 0;
        foreach (ByteMapEntry<string> entry in map.WithPrefix(key.AsSpan(0, 8))) found += entry.Value.Length;
        return found;
    }

    private static byte[] GetKey(int number) => [.. "key/"u8, .. System.Text.Encoding.ASCII.GetBytes(number.ToString("D5"))];

    private static void AssertSame(KeyValuePair<byte[], int>[] expected, ByteMap<int> actual)
    {
        Assert.Equal(expected.Length, actual.Count);
        int position = 0;
        foreach (ByteMapEntry<int> entry in actual.All())
        {
            Assert.Equal(expected[position].Key, entry.Key);
            Assert.Equal(expected[position].Value, entry.Value);
            Assert.True(actual.TryGet(entry.Key, out int value) && value == entry.Value);
            position++;
        }

        Assert.Equal(expected.Length, position);
    }
}
