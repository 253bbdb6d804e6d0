using System.Buffers;
using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Summaries;

/// <summary>
/// Writes the list of all services, and sums up again only those whose instances are not the same objects as last time: to look into
/// each of ten thousand costs several times what the rest of an answer does. Thread safe.
/// </summary>
/// <param name="sum">Gives one item for each service, ordered by name.</param>
/// <param name="nameOf">The service of an item.</param>
/// <param name="write">Writes an item.</param>
internal sealed class ServiceListing<T>(
    Func<IReadOnlyList<CheckServiceNode>, IReadOnlyList<GatewayService>, IReadOnlyList<T>> sum,
    Func<T, string> nameOf,
    Action<Utf8JsonWriter, T> write)
{
    private static readonly Comparer<Line> s_byName =
        Comparer<Line>.Create(static (left, right) => string.CompareOrdinal(left.Name, right.Name));

    private volatile Listing _last = new([], [], []);

    /// <param name="output">Gets JSON without indentation.</param>
    /// <param name="instances">Ordered by node, then service id.</param>
    /// <param name="links">What gateways lead to.</param>
    public void Write(Stream output, IReadOnlyList<CheckServiceNode> instances, IReadOnlyList<GatewayService> links)
    {
        Listing last = _last;
        // Both ends of a link depend on each other.
        HashSet<string> changed = [.. last.Links.Concat(links).SelectMany(static link => new[] { link.Gateway, link.Service })];
        Row[] rows = Align(last.Rows, instances, changed);
        Line[] lines = Replace(last.Lines, changed, SumUp(rows, links, changed));
        _last = new Listing(rows, links, lines);
        output.WriteByte((byte)'[');
        for (int i = 0; i < lines.Length; i++)
        {
            if (i > 0) output.WriteByte((byte)',');
            output.Write(lines[i].Json);
        }

        output.WriteByte((byte)']');
    }

    /// <summary>Walks both lists, and notes the services of what is in one of them only.</summary>
    private static Row[] Align(Row[] before, IReadOnlyList<CheckServiceNode> instances, HashSet<string> changed)
    {
        var rows = new Row[instances.Count];
        int old = 0;
        for (int i = 0; i < rows.Length; i++)
        {
            CheckServiceNode instance = instances[i];
            while (old < before.Length && Precedes(before[old].Instance, instance)) Note(before[old++].Instance, changed);
            rows[i] = old < before.Length && ReferenceEquals(before[old].Instance, instance) ? before[old++] : Note(instance, changed);
        }

        while (old < before.Length) Note(before[old++].Instance, changed);
        return rows;
    }

    /// <summary>Where the catalog's order is another, more is summed up than has to be.</summary>
    private static bool Precedes(CheckServiceNode left, CheckServiceNode right)
    {
        if (ReferenceEquals(left, right)) return false;
        int order = string.CompareOrdinal(left.Node.Name.ToLowerInvariant(), right.Node.Name.ToLowerInvariant());
        return (order != 0 ? order : string.CompareOrdinal(left.Service.Id.ToLowerInvariant(), right.Service.Id.ToLowerInvariant())) < 0;
    }

    private static Row Note(CheckServiceNode instance, HashSet<string> changed)
    {
        NodeService service = instance.Service;
        string destination = service.Kind == ServiceKinds.ConnectProxy ? service.Proxy.DestinationServiceName : service.Service;
        changed.Add(service.Service);
        changed.Add(destination);
        return new Row(instance, HashOf(service.Service), HashOf(destination));
    }

    private static int HashOf(string name) => name.GetHashCode(StringComparison.Ordinal);

    private Queue<Line> SumUp(Row[] rows, IReadOnlyList<GatewayService> links, HashSet<string> changed)
    {
        HashSet<int> hashes = [.. changed.Select(HashOf)];
        var concerned = new List<CheckServiceNode>();
        foreach (Row row in rows)
            if (hashes.Contains(row.Service) || hashes.Contains(row.Destination)) concerned.Add(row.Instance);
        var lines = new Queue<Line>();
        var buffer = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(buffer, JsonLayout.Compact);
        // Of other services that these instances count for, only a part is here.
        foreach (T item in sum(concerned, links).Where(item => changed.Contains(nameOf(item))))
        {
            write(writer, item);
            writer.Flush();
            lines.Enqueue(new Line(nameOf(item), buffer.WrittenSpan.ToArray()));
            buffer.ResetWrittenCount();
            writer.Reset();
        }

        return lines;
    }

    private static Line[] Replace(Line[] before, HashSet<string> changed, Queue<Line> fresh)
    {
        var lines = new List<Line>(before.Length + fresh.Count);
        int old = 0;
        foreach (string name in changed.Order(StringComparer.Ordinal))
        {
            int found = Array.BinarySearch(before, old, before.Length - old, new Line(name, []), s_byName);
            lines.AddRange(before.AsSpan(old..(found < 0 ? ~found : found)));
            old = found < 0 ? ~found : found + 1;
            if (fresh.TryPeek(out Line? line) && line.Name == name) lines.Add(fresh.Dequeue());
        }

        lines.AddRange(before.AsSpan(old));
        return [.. lines];
    }

    /// <summary>An instance with the hashes of the names that it counts for, by which it is found without looking into it.</summary>
    private readonly record struct Row(CheckServiceNode Instance, int Service, int Destination);

    private sealed record Line(string Name, byte[] Json);

    private sealed record Listing(Row[] Rows, IReadOnlyList<GatewayService> Links, Line[] Lines);
}
