namespace Consul.Fast.Daemon.Telemetry.Traffic;

/// <summary>
/// Tracks the most frequent names in bounded memory, evicting the least frequent names when full. Omitted names have fewer requests than
/// those reported. Not thread safe.
/// </summary>
internal sealed class TopCounter
{
    /// <summary>Longer names are truncated.</summary>
    public const int NameLengthMax = 1024;

    private const int NamesMax = 4096;

    private readonly Dictionary<string, UsageCounter> _uses = new(StringComparer.Ordinal);

    /// <param name="milliseconds">Null for a blocking query.</param>
    public void Add(string name, double? milliseconds) => Add(name, milliseconds ?? 0, requests: 1, blocking: milliseconds is null ? 1 : 0);

    private void Add(string name, double milliseconds, long requests, long blocking)
    {
        if (name.Length > NameLengthMax) name = name[..NameLengthMax];
        if (!_uses.TryGetValue(name, out UsageCounter? use))
        {
            if (_uses.Count >= NamesMax) ForgetHalf();
            _uses.Add(name, use = new UsageCounter(name));
        }

        use.Requests += requests;
        use.Blocking += blocking;
        use.Milliseconds += milliseconds;
    }

    /// <summary>Returns the most frequent entries, in descending order.</summary>
    public IReadOnlyList<UsageCounter> Top(int count) =>
        [.. _uses.Values.OrderByDescending(static use => use.Requests).ThenBy(static use => use.Name, StringComparer.Ordinal).Take(count)];

    /// <summary>Returns a tally under new names. Entries that get the same name are summed.</summary>
    public TopCounter Rename(Func<string, string> rename)
    {
        var renamed = new TopCounter();
        foreach (UsageCounter use in _uses.Values) renamed.Add(rename(use.Name), use.Milliseconds, use.Requests, use.Blocking);
        return renamed;
    }

    private void ForgetHalf()
    {
        IReadOnlyList<UsageCounter> retained = Top(NamesMax / 2);
        _uses.Clear();
        foreach (UsageCounter use in retained) _uses.Add(use.Name, use);
    }

    internal sealed class UsageCounter(string name)
    {
        public string Name => name;

        public long Requests { get; set; }

        /// <summary>The blocking queries among the requests.</summary>
        public long Blocking { get; set; }

        /// <summary>The total duration of the other requests.</summary>
        public double Milliseconds { get; set; }
    }
}
