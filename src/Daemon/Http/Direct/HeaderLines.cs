using System.Collections;
using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>Headers stored in a list. There are few of them, so a linear search is faster than hashing.</summary>
internal abstract class HeaderLines : IHeaderDictionary
{
    public abstract int Count { get; }

    public abstract long? ContentLength { get; set; }

    public bool IsReadOnly => false;

    public ICollection<string> Keys => [.. this.Select(static line => line.Key)];

    public ICollection<StringValues> Values => [.. this.Select(static line => line.Value)];

    /// <summary>Empty if the header is absent. Setting an empty value removes the header.</summary>
    public abstract StringValues this[string key] { get; set; }

    public void Add(string key, StringValues value)
    {
        if (ContainsKey(key)) throw new ArgumentException($"header {key} is set already", nameof(key));
        this[key] = value;
    }

    public void Add(KeyValuePair<string, StringValues> item) => Add(item.Key, item.Value);

    public bool ContainsKey(string key) => this[key].Count > 0;

    public bool Contains(KeyValuePair<string, StringValues> item) => ContainsKey(item.Key) && this[item.Key] == item.Value;

    public bool TryGetValue(string key, [MaybeNullWhen(false)] out StringValues value)
    {
        value = this[key];
        return value.Count > 0;
    }

    public bool Remove(string key)
    {
        if (!ContainsKey(key)) return false;
        this[key] = default;
        return true;
    }

    public bool Remove(KeyValuePair<string, StringValues> item) => Contains(item) && Remove(item.Key);

    public void Clear()
    {
        foreach (string key in Keys) Remove(key);
    }

    public void CopyTo(KeyValuePair<string, StringValues>[] array, int arrayIndex)
    {
        foreach (KeyValuePair<string, StringValues> line in this) array[arrayIndex++] = line;
    }

    public IEnumerator<KeyValuePair<string, StringValues>> GetEnumerator()
    {
        for (int i = 0; i < Count; i++) yield return At(i);
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    protected abstract KeyValuePair<string, StringValues> At(int index);
}
