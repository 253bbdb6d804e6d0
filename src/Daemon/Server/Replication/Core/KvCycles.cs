using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Server.Replication.Core;

/// <summary>A sequence of rules that returns keys to the first one.</summary>
/// <param name="Links">The rules, each followed by the one that it reads from.</param>
/// <param name="IsCertain">False if an exclude that an earlier release does not report could break the cycle.</param>
internal sealed record KvCycle(IReadOnlyList<KvReplicationLink> Links, bool IsCertain)
{
    /// <summary>Lists the rules in the direction in which keys travel.</summary>
    public override string ToString() => string.Join(", ", Links.Reverse().Select(
        static link => $"{link.SourceDatacenter}:{link.Prefix} to {link.Datacenter}:{link.DestinationPrefix}"));
}

/// <summary>Finds cycles among KV replication rules, by tracing the keys of one rule back to where they come from. Pure.</summary>
internal static class KvCycles
{
    /// <summary>How often a folder must be repeated in a key before that suggests a cycle.</summary>
    public const int RepetitionsMin = 8;

    /// <summary>
    /// How often keys must return to a rule. Returning once is no cycle: a key may come back under another name, and stay there.
    /// </summary>
    private const int Laps = 4;

    /// <summary>Bounds the search among rules that form many loops.</summary>
    private const int StepsMax = 10_000, PathMax = 256;

    /// <summary>How deep in a key a repetition may begin, and how many folders it may span.</summary>
    private const int FoldersMax = 16;

    /// <summary>Returns a cycle through a rule, preferably a certain one; null if there is none.</summary>
    public static KvCycle? Find(KvReplicationLink start, IReadOnlyList<KvReplicationLink> links)
    {
        KvCycle? possible = null;
        var pending = new Queue<Trace>();
        pending.Enqueue(new Trace(start, start.Prefix, start.Excludes, Previous: null, Length: 1, Returns: 0, IsNarrowed: false));
        for (int steps = 0; steps < StepsMax && pending.TryDequeue(out Trace? trace); steps++)
        {
            if (trace.Returns == Laps)
            {
                KvCycle cycle = Describe(trace);
                if (cycle.IsCertain) return cycle;
                possible ??= cycle;
                continue;
            }

            if (trace.Length == PathMax) continue;
            foreach (KvReplicationLink link in links)
            {
                if (Follow(trace, link, start) is { } next) pending.Enqueue(next);
            }
        }

        return possible;
    }

    /// <summary>Returns whether two prefixes have keys in common.</summary>
    public static bool Overlap(string left, string right) => IsWithin(left, right) || IsWithin(right, left);

    /// <summary>Returns whether two links are the same rule. The destinations in one datacenter never overlap.</summary>
    public static bool IsSame(KvReplicationLink left, KvReplicationLink right) =>
        left.Datacenter == right.Datacenter && left.DestinationPrefix == right.DestinationPrefix;

    /// <summary>Returns a key with one repetition fewer if it repeats folders <see cref="RepetitionsMin"/> times, otherwise null.</summary>
    public static byte[]? RemoveRepetition(ReadOnlySpan<byte> key)
    {
        for (int skipped = 0, start = 0; skipped < FoldersMax && start >= 0; skipped++, start = FindNextFolder(key, start))
        {
            int end = FindNextFolder(key, start);
            for (int folders = 0; folders < FoldersMax && end >= 0; folders++, end = FindNextFolder(key, end))
            {
                // A text repeats its beginning if it equals itself shifted by that beginning.
                if (key[start..].CommonPrefixLength(key[end..]) >= (end - start) * (RepetitionsMin - 1))
                    return [.. key[..start], .. key[end..]];
            }
        }

        return null;
    }

    private static int FindNextFolder(ReadOnlySpan<byte> key, int from) =>
        key[from..].IndexOf((byte)'/') is >= 0 and int slash ? from + slash + 1 : -1;

    /// <summary>Continues a trace through a rule. Returns null if the rule writes none of the traced keys.</summary>
    private static Trace? Follow(Trace trace, KvReplicationLink link, KvReplicationLink start)
    {
        if (link.Datacenter != trace.Link.SourceDatacenter || !Overlap(trace.Prefix, link.DestinationPrefix)) return null;
        string written = trace.Prefix.Length > link.DestinationPrefix.Length ? trace.Prefix : link.DestinationPrefix;
        if (trace.Excludes.Any(exclude => IsWithin(written, exclude))) return null;
        string read = ToSource(written);
        if (link.Excludes.Any(exclude => IsWithin(read, exclude))) return null;
        string[] excludes = [.. trace.Excludes.Where(exclude => IsWithin(exclude, written)).Select(ToSource).Union(link.Excludes)];
        return new Trace(
            link, read, excludes, trace, trace.Length + 1, trace.Returns + (IsSame(link, start) ? 1 : 0),
            trace.IsNarrowed || trace.Prefix != link.DestinationPrefix);

        string ToSource(string prefix) => link.Prefix + prefix[link.DestinationPrefix.Length..];
    }

    /// <summary>An exclude is longer than its rule's prefix, so it cannot break a cycle in which all prefixes match exactly.</summary>
    private static KvCycle Describe(Trace last)
    {
        var links = new List<KvReplicationLink>();
        for (Trace? trace = last; trace is not null; trace = trace.Previous) links.Add(trace.Link);
        links.Reverse();
        return new KvCycle(
            [.. links.DistinctBy(static link => (link.Datacenter, link.DestinationPrefix))],
            IsCertain: !last.IsNarrowed || !links.Exists(static link => link.MayExclude));
    }

    private static bool IsWithin(string key, string prefix) => key.StartsWith(prefix, StringComparison.Ordinal);

    /// <summary>The keys in the source of <paramref name="Link"/> that reach the first rule along one path.</summary>
    /// <param name="Returns">How often the path has returned to the first rule.</param>
    /// <param name="IsNarrowed">Whether a rule on the path reads more or less than the next one writes.</param>
    private sealed record Trace(
        KvReplicationLink Link, string Prefix, IReadOnlyList<string> Excludes, Trace? Previous, int Length, int Returns, bool IsNarrowed);
}
