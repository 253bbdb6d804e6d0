namespace Consul.Fast.Storage.Records;

/// <summary>Traverses a free-form map of any depth, token by token, without recursion. The walk starts before the root map.</summary>
public sealed class FreeMapWalk(FreeMap map)
{
    private readonly Stack<Level> _open = new();
    private Level _level;

    /// <summary>The current token.</summary>
    public FreeMapPart Part { get; private set; }

    /// <summary>The current value's key; null for list items, the root map and end tokens.</summary>
    public string? Key { get; private set; }

    /// <summary>The value, for a scalar.</summary>
    public object? Value { get; private set; }

    /// <summary>The number of values in the map or list that begins here.</summary>
    public int Count => _level.Count;

    /// <summary>Advances to the next token. Returns false at the end.</summary>
    public bool Next()
    {
        Key = null;
        Value = null;
        if (_level.Container is null) return Part == FreeMapPart.None && Begin(map);
        if (_level.Next == _level.Count)
        {
            Part = _level.Container is FreeMap ? FreeMapPart.MapEnd : FreeMapPart.ListEnd;
            _level = _open.Pop();
            return true;
        }

        int position = _level.Next++;
        object? value;
        if (_level.Container is FreeMap pairs) (Key, value) = pairs.Pairs[position];
        else value = ((IReadOnlyList<object?>)_level.Container)[position];
        if (value is FreeMap or IReadOnlyList<object?>) return Begin(value);
        Part = FreeMapPart.Scalar;
        Value = value;
        return true;
    }

    private bool Begin(object container)
    {
        _open.Push(_level);
        _level = new Level { Container = container };
        Part = container is FreeMap ? FreeMapPart.MapBegin : FreeMapPart.ListBegin;
        return true;
    }

    /// <summary>A map or list and the current position in it.</summary>
    private struct Level
    {
        public object? Container;
        public int Next;

        public readonly int Count => Container is FreeMap map ? map.Count : ((IReadOnlyList<object?>)Container!).Count;
    }
}

public enum FreeMapPart
{
    /// <summary>The walk has not begun.</summary>
    None,
    MapBegin,
    MapEnd,
    ListBegin,
    ListEnd,

    /// <summary>A value that is neither a map nor a list.</summary>
    Scalar,
}
