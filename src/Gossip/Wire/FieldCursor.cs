using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Gossip.Wire;

/// <summary>
/// Iterates over the fields of a struct encoded either as a map (any order; unknown keys are skipped) or as an array in declaration order.
/// Nil decodes as a struct of zero values.
/// </summary>
internal struct FieldCursor
{
    private readonly FieldTable _fields;
    private readonly bool _isArray;
    private readonly int _count;
    private int _read;
    private int _hint;

    public FieldCursor(scoped ref MessageReader reader, FieldTable fields)
    {
        _fields = fields;
        _isArray = reader.Peek() == MsgPackKind.Array;
        _count = _isArray ? reader.ArrayHeader(int.MaxValue) : reader.MapHeader(int.MaxValue);
    }

    /// <summary>
    /// Advances to the next known field, whose value the caller must read. Returns false at the end of the struct or after an error.
    /// </summary>
    /// <param name="field">The field's index in declaration order.</param>
    public bool TryNext(scoped ref MessageReader reader, out int field)
    {
        while (_read < _count && !reader.Failed)
        {
            int index = _read++;
            if (_isArray)
            {
                field = index;
                if (index < _fields.Count) return true;
            }
            else
            {
                ReadOnlySpan<byte> key = reader.Key();
                field = reader.Failed ? -1 : _fields.Find(key, ref _hint);
                if (field >= 0) return true;
            }

            if (!reader.Failed) reader.Skip();
        }

        field = -1;
        return false;
    }
}
