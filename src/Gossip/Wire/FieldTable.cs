namespace Consul.Fast.Gossip.Wire;

/// <summary>
/// The field names of a struct in declaration order, which array-encoded structs use. Maps arrive sorted by key, so a lookup starts after
/// the previous match and usually needs one comparison.
/// </summary>
internal sealed class FieldTable
{
    private readonly byte[][] _sorted;
    private readonly int[] _numbers;

    /// <param name="names">ASCII field names in declaration order.</param>
    public FieldTable(params ReadOnlySpan<string> names)
    {
        string[] sorted = [.. names];
        Array.Sort(sorted, StringComparer.Ordinal);
        _sorted = Array.ConvertAll(sorted, System.Text.Encoding.ASCII.GetBytes);
        _numbers = new int[sorted.Length];
        for (int i = 0; i < sorted.Length; i++) _numbers[i] = names.IndexOf(sorted[i]);
    }

    public int Count => _sorted.Length;

    /// <summary>Returns a field's index in declaration order, or -1 if the struct has no such field.</summary>
    /// <param name="hint">The position to start from, retained by the caller between lookups.</param>
    public int Find(ReadOnlySpan<byte> name, ref int hint)
    {
        for (int i = 0; i < _sorted.Length; i++)
        {
            int index = hint + i;
            if (index >= _sorted.Length) index -= _sorted.Length;
            if (!name.SequenceEqual(_sorted[index])) continue;
            hint = index + 1 == _sorted.Length ? 0 : index + 1;
            return _numbers[index];
        }

        return -1;
    }
}
