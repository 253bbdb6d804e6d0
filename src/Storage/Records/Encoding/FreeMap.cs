namespace Consul.Fast.Storage.Records;

/// <summary>
/// A map from strings to arbitrary values, such as proxy configuration. Values are null, bool, long, ulong, double, string,
/// <see cref="FreeMap"/> or <c>IReadOnlyList&lt;object?&gt;</c>. Immutable; keys are in byte order. Consul servers accept ten thousand
/// levels of nesting, so traversal must not be recursive; see <see cref="FreeMapWalk"/>.
/// </summary>
public sealed class FreeMap(IEnumerable<KeyValuePair<string, object?>> pairs)
{
    public SortedMap<object?> Pairs { get; } = SortedMap<object?>.Create(pairs);

    public int Count => Pairs.Count;

    /// <summary>Deep equality; null differs from empty.</summary>
    public static bool Same(FreeMap? left, FreeMap? right)
    {
        if (ReferenceEquals(left, right)) return true;
        if (left is null || right is null) return false;
        var open = new Stack<(object? Left, object? Right)>();
        open.Push((left, right));
        while (open.TryPop(out (object? Left, object? Right) pair))
        {
            switch (pair)
            {
                case (FreeMap a, FreeMap b):
                    if (a.Count != b.Count) return false;
                    for (int i = 0; i < a.Count; i++)
                    {
                        if (a.Pairs[i].Key != b.Pairs[i].Key) return false;
                        open.Push((a.Pairs[i].Value, b.Pairs[i].Value));
                    }

                    break;
                case (IReadOnlyList<object?> a, IReadOnlyList<object?> b):
                    if (a.Count != b.Count) return false;
                    for (int i = 0; i < a.Count; i++) open.Push((a[i], b[i]));
                    break;
                default:
                    if (!Equals(pair.Left, pair.Right)) return false;
                    break;
            }
        }

        return true;
    }
}
