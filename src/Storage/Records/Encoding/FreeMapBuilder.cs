namespace Consul.Fast.Storage.Records;

/// <summary>Builds a <see cref="FreeMap"/> of any depth from a sequence of tokens, without recursion.</summary>
public sealed class FreeMapBuilder
{
    /// <summary>The maximum capacity preallocated from an untrusted element count.</summary>
    private const int TrustedCount = 16;

    private readonly Stack<Container> _open = new();

    /// <summary>Whether the innermost container is a map, so the next value needs a key.</summary>
    public bool IsInMap => _open.Peek().Pairs is not null;

    /// <summary>Whether the innermost map or list has reached its declared element count.</summary>
    public bool IsFull => (_open.Peek().Pairs?.Count ?? _open.Peek().Items!.Count) == _open.Peek().Count;

    /// <param name="count">The number of values that follow, if known.</param>
    public void BeginMap(int count = 0) => _open.Push(new Container(count, new(Math.Min(count, TrustedCount)), null));

    public void BeginList(int count = 0) => _open.Push(new Container(count, null, new(Math.Min(count, TrustedCount))));

    /// <summary>Sets the key of the next value.</summary>
    public void Key(string key) => _open.Peek().Key = key;

    public void Add(object? value)
    {
        Container container = _open.Peek();
        if (container.Pairs is { } pairs) pairs.Add(new(container.Key, value));
        else container.Items!.Add(value);
    }

    /// <summary>Ends the innermost map or list.</summary>
    /// <returns>The finished map if the outermost map was ended, otherwise null.</returns>
    public FreeMap? End()
    {
        Container container = _open.Pop();
        object done = container.Pairs is { } pairs ? new FreeMap(pairs) : container.Items!;
        if (_open.Count == 0) return (FreeMap)done;
        Add(done);
        return null;
    }

    private sealed class Container(int count, List<KeyValuePair<string, object?>>? pairs, List<object?>? items)
    {
        public int Count => count;

        public List<KeyValuePair<string, object?>>? Pairs => pairs;

        public List<object?>? Items => items;

        public string Key { get; set; } = "";
    }
}
