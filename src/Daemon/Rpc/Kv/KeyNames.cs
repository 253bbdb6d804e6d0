using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>
/// A list of KV keys, packed into pages in their msgpack encoding. A long list needs neither an object per key nor the large object heap,
/// and encoding it is a copy. Not thread safe while keys are added; immutable afterwards.
/// </summary>
internal sealed class KeyNames
{
    /// <summary>The result of a listing that found nothing, which is encoded as nil. Keys must not be added to it.</summary>
    public static readonly KeyNames None = new();

    /// <summary>Equates lists with the same keys. The keys alone determine where pages end.</summary>
    public static readonly EqualityComparer<KeyNames> ContentComparer =
        EqualityComparer<KeyNames>.Create(HaveSameKeys, static names => names.HashKeys());

    private const int FirstPageBytes = 256;
    private const int MaxPageBytes = 64 * 1024;
    private const int MaxHeaderBytes = 5;

    private readonly List<ReadOnlyMemory<byte>> _fullPages = [];
    private byte[] _page = [];
    private int _used;
    private int _lastLength;

    public int Count { get; private set; }

    /// <summary>This list as the only row of a result. Always the same object, so caches can be keyed by it.</summary>
    public IReadOnlyList<KeyNames> AsRow => field ??= [this];

    /// <summary>The key that was added last; empty if there is none.</summary>
    public ReadOnlySpan<byte> Last => _page.AsSpan(_used - _lastLength, _lastLength);

    public static KeyNames Read(ref MsgPackReader reader)
    {
        int count = reader.ReadArrayHeader();
        if (count < 0) return None;
        var names = new KeyNames();
        for (int i = 0; i < count && !reader.Failed; i++) names.Add(reader.ReadKey());
        return names;
    }

    public static void Write(MsgPackWriter writer, KeyNames names)
    {
        if (names == None)
        {
            writer.WriteNil();
            return;
        }

        writer.WriteArrayHeader(names.Count);
        for (int i = 0; i <= names._fullPages.Count; i++) writer.WriteRaw(names.GetPage(i));
    }

    public void Add(ReadOnlySpan<byte> key)
    {
        if (_page.Length - _used < MaxHeaderBytes + key.Length) StartPage(MaxHeaderBytes + key.Length);
        _used += MsgPackWriter.FormatBytesHeader(key.Length, _page.AsSpan(_used));
        key.CopyTo(_page.AsSpan(_used));
        _used += key.Length;
        _lastLength = key.Length;
        Count++;
    }

    public Enumerator GetEnumerator() => new(this);

    private static bool HaveSameKeys(KeyNames? one, KeyNames? other)
    {
        if (one == other) return true;
        if (one is null || other is null || one._fullPages.Count != other._fullPages.Count) return false;
        for (int i = 0; i <= one._fullPages.Count; i++)
        {
            if (!one.GetPage(i).SequenceEqual(other.GetPage(i))) return false;
        }

        return true;
    }

    private int HashKeys()
    {
        var hash = default(HashCode);
        for (int i = 0; i <= _fullPages.Count; i++) hash.AddBytes(GetPage(i));
        return hash.ToHashCode();
    }

    private ReadOnlySpan<byte> GetPage(int index) => index < _fullPages.Count ? _fullPages[index].Span : _page.AsSpan(0, _used);

    private void StartPage(int minBytes)
    {
        if (_used > 0) _fullPages.Add(_page.AsMemory(0, _used));
        _page = GC.AllocateUninitializedArray<byte>(Math.Max(minBytes, Math.Clamp(2 * _page.Length, FirstPageBytes, MaxPageBytes)));
        _used = 0;
    }

    /// <summary>Walks the keys in the order in which they were added.</summary>
    public ref struct Enumerator(KeyNames names)
    {
        private MsgPackReader _reader;
        private int _nextPage;

        public ReadOnlySpan<byte> Current { get; private set; }

        public bool MoveNext()
        {
            while (_reader.AtEnd)
            {
                if (_nextPage > names._fullPages.Count) return false;
                _reader = new MsgPackReader(names.GetPage(_nextPage++));
            }

            Current = _reader.ReadKey();
            return true;
        }
    }
}
