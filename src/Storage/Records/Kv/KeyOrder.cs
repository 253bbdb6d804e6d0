namespace Consul.Fast.Storage.Records;

/// <summary>Maps a key to its field index. Peers send keys in the order listed here, so the search starts after the last match.</summary>
/// <param name="keys">All keys, each prefixed with a length byte.</param>
public ref struct KeyOrder(ReadOnlySpan<byte> keys)
{
    private readonly ReadOnlySpan<byte> _keys = keys;
    private int _position;
    private int _field;

    /// <returns>The key's index, or -1.</returns>
    public int Find(scoped ReadOnlySpan<byte> key)
    {
        int last = _position;
        return Scan(key, last, _keys.Length, _field) is >= 0 and var field ? field : Scan(key, 0, last, 0);
    }

    private int Scan(scoped ReadOnlySpan<byte> key, int position, int end, int field)
    {
        while (position < end)
        {
            int next = position + 1 + _keys[position];
            if (_keys[(position + 1)..next].SequenceEqual(key))
            {
                _position = next;
                _field = field + 1;
                return field;
            }

            position = next;
            field++;
        }

        return -1;
    }
}
