namespace Consul.Fast.Consensus.Core;

/// <summary>
/// The term of every log entry, stored as the indexes at which the term changes. Immutable, so the durable and the current view of the log
/// can share it. It does not know the log's bounds, so callers must pass only indexes within the log.
/// </summary>
internal sealed class TermSpans
{
    public static readonly TermSpans Empty = new([], []);

    private readonly ulong[] _starts;
    private readonly ulong[] _terms;

    private TermSpans(ulong[] starts, ulong[] terms)
    {
        _starts = starts;
        _terms = terms;
    }

    /// <summary>Number of terms in the log.</summary>
    public int Count => _starts.Length;

    /// <summary>Returns the term of the entry at <paramref name="index"/>, or 0 before the first span.</summary>
    public ulong TermAt(ulong index)
    {
        for (int i = _starts.Length - 1; i >= 0; i--)
        {
            if (_starts[i] <= index) return _terms[i];
        }

        return 0;
    }

    /// <summary>Returns the first index of the span containing <paramref name="index"/>, or 0 before the first span.</summary>
    public ulong GetStart(ulong index)
    {
        for (int i = _starts.Length - 1; i >= 0; i--)
        {
            if (_starts[i] <= index) return _starts[i];
        }

        return 0;
    }

    /// <summary>Appends an entry. Returns the same instance if the term is unchanged.</summary>
    public TermSpans With(ulong index, ulong term)
    {
        if (_terms.Length > 0 && _terms[^1] == term) return this;
        return new TermSpans([.. _starts, index], [.. _terms, term]);
    }

    /// <summary>Removes the entries from <paramref name="index"/> onward.</summary>
    public TermSpans CutFrom(ulong index)
    {
        int keep = _starts.Length;
        while (keep > 0 && _starts[keep - 1] >= index) keep--;
        return keep == _starts.Length ? this : new TermSpans(_starts[..keep], _terms[..keep]);
    }

    /// <summary>Removes the entries below <paramref name="index"/>.</summary>
    public TermSpans CutBefore(ulong index)
    {
        int drop = 0;
        while (drop + 1 < _starts.Length && _starts[drop + 1] <= index) drop++;
        return drop == 0 ? this : new TermSpans(_starts[drop..], _terms[drop..]);
    }
}
