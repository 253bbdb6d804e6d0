using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Server.Replication.Core;

/// <summary>A sequence of rules that returns keys to the first one.</summary>
/// <param name="Links">The rules, each followed by the one that it reads from.</param>
internal sealed record KvCycle(IReadOnlyList<KvReplicationLink> Links)
{
    /// <summary>Lists the rules in the direction in which keys travel.</summary>
    public override string ToString() => string.Join(", ", Links.Reverse().Select(
        static link => $"{link.SourceDatacenter}:{link.Prefix} to {link.Datacenter}:{link.DestinationPrefix}"));
}

/// <summary>Finds cycles among KV replication rules, by tracing the keys of one rule back to where they come from. Pure.</summary>
internal static class KvCycles
{
    /// <summary>
    /// How often keys must return to a rule. Returning once is no cycle: a key may come back under another name, and stay there.
    /// </summary>
    private const int Laps = 4;

    /// <summary>Bounds the search among rules that form many loops.</summary>
    private const int StepsMax = 10_000, PathMax = 256;

    /// <summary>Returns a cycle through a rule; null if there is none.</summary>
    public static KvCycle? Find(KvReplicationLink start, IReadOnlyList<KvReplicationLink> links)
    {
        var pending = new Queue<Trace>();
        pending.Enqueue(new Trace(start, start.Prefix, start.Excludes, Previous: null, Length: 1, Returns: 0));
        for (int steps = 0; steps < StepsMax && pending.TryDequeue(out Trace? trace); steps++)
        {
            if (trace.Returns == Laps) return Describe(trace);
            if (trace.Length == PathMax) continue;
            foreach (KvReplicationLink link in links)
            {
                if (Follow(trace, link, start) is { } next) pending.Enqueue(next);
            }
        }

        return null;
    }

    /// <summary>Returns whether two prefixes have keys in common.</summary>
    public static bool Overlap(string left, string right) => IsWithin(left, right) || IsWithin(right, left);

    /// <summary>Returns whether two links are the same rule. The destinations in one datacenter never overlap.</summary>
    public static bool IsSame(KvReplicationLink left, KvReplicationLink right) =>
        left.Datacenter == right.Datacenter && left.DestinationPrefix == right.DestinationPrefix;

    /// <summary>Continues a trace through a rule. Returns null if the rule writes none of the traced keys.</summary>
    private static Trace? Follow(Trace trace, KvReplicationLink link, KvReplicationLink start)
    {
        if (link.Datacenter != trace.Link.SourceDatacenter || !Overlap(trace.Prefix, link.DestinationPrefix)) return null;
        string written = trace.Prefix.Length > link.DestinationPrefix.Length ? trace.Prefix : link.DestinationPrefix;
        if (trace.Excludes.Any(exclude => IsWithin(written, exclude))) return null;
        string read = ToSource(written);
        if (link.Excludes.Any(exclude => IsWithin(read, exclude))) return null;
        string[] excludes = [.. trace.Excludes.Where(exclude => IsWithin(exclude, written)).Select(ToSource).Union(link.Excludes)];
        return new Trace(link, read, excludes, trace, trace.Length + 1, trace.Returns + (IsSame(link, start) ? 1 : 0));

        string ToSource(string prefix) => link.Prefix + prefix[link.DestinationPrefix.Length..];
    }

    private static KvCycle Describe(Trace last)
    {
        var links = new List<KvReplicationLink>();
        for (Trace? trace = last; trace is not null; trace = trace.Previous) links.Add(trace.Link);
        links.Reverse();
        return new KvCycle([.. links.DistinctBy(static link => (link.Datacenter, link.DestinationPrefix))]);
    }

    private static bool IsWithin(string key, string prefix) => key.StartsWith(prefix, StringComparison.Ordinal);

    /// <summary>The keys in the source of <paramref name="Link"/> that reach the first rule along one path.</summary>
    /// <param name="Returns">How often the path has returned to the first rule.</param>
    private sealed record Trace(
        KvReplicationLink Link, string Prefix, IReadOnlyList<string> Excludes, Trace? Previous, int Length, int Returns);
}
