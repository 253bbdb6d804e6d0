using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Summaries;

/// <summary>
/// Writes the list of all services, recomputing only the summaries of services whose instances are not the same objects as in the previous
/// call. Inspecting each of ten thousand instances would cost several times as much as the rest of the response. Thread safe.
/// </summary>
/// <param name="sum">Returns one item per service, ordered by name.</param>
/// <param name="getName">Returns an item's service name.</param>
/// <param name="write">Writes an item.</param>
internal sealed class ServiceListing<T>(
    Func<IReadOnlyList<CheckServiceNode>, IReadOnlyList<GatewayService>, IEnumerable<T>> sum,
    Func<T, string> getName,
    Action<Utf8JsonWriter, T> write)
{
    private volatile Listing? _last;

    /// <param name="output">Receives compact JSON.</param>
    /// <param name="instances">The instances, ordered by node and then by service ID.</param>
    /// <param name="links">The links between gateways and services.</param>
    /// <param name="imported">The instances of cluster peers, ordered by peer. They are summarized in every call.</param>
    public void Write(
        Stream output, IReadOnlyList<CheckServiceNode> instances, IReadOnlyList<GatewayService> links,
        IReadOnlyList<CheckServiceNode>? imported = null)
    {
        Listing listing = _last = _last is { } last
            ? Update(last, instances, links)
            : new Listing([.. instances.Select(GetRow)], links, GetLines(sum(instances, links)));
        List<Line> lines = imported is not { Count: > 0 } ? listing.Lines
            : [.. listing.Lines.Concat(GetLines(ServiceSummaries.SummarizeByPeer(imported, rows => sum(rows, [])))).Order()];
        output.WriteByte((byte)'[');
        for (int i = 0; i < lines.Count; i++)
        {
            if (i > 0) output.WriteByte((byte)',');
            output.Write(lines[i].Json);
        }

        output.WriteByte((byte)']');
    }

    private Listing Update(Listing last, IReadOnlyList<CheckServiceNode> instances, IReadOnlyList<GatewayService> links)
    {
        // Always recompute both ends of a gateway link, because their summaries depend on each other.
        HashSet<string> changed = [.. last.Links.Concat(links).SelectMany(static link => new[] { link.Gateway, link.Service })];
        Row[] rows = Align(last.Rows, instances, changed);
        HashSet<int> hashes = [.. changed.Select(ComputeHash)];
        var concerned = new List<CheckServiceNode>();
        foreach (Row row in rows)
            if (hashes.Contains(row.Service) || hashes.Contains(row.Destination)) concerned.Add(row.Instance);
        // Keep only the changed services: other services that these instances contribute to were summed from partial data.
        List<Line> fresh = GetLines(sum(concerned, links).Where(item => changed.Contains(getName(item))));
        List<Line> retained = last.Lines.FindAll(line => !hashes.Contains(line.Hash) || !changed.Contains(line.Name));
        return new Listing(rows, links, Merge(retained, fresh));
    }

    /// <summary>
    /// Walks the old and new instance lists in step, and marks a service as changed if one of its instances is in only one list.
    /// </summary>
    private static Row[] Align(Row[] before, IReadOnlyList<CheckServiceNode> instances, HashSet<string> changed)
    {
        var rows = new Row[instances.Count];
        int old = 0;
        for (int i = 0; i < rows.Length; i++)
        {
            CheckServiceNode instance = instances[i];
            while (old < before.Length && Precedes(before[old].Instance, instance)) Note(before[old++].Instance, changed);
            bool isRetained = old < before.Length && ReferenceEquals(before[old].Instance, instance);
            rows[i] = isRetained ? before[old++] : GetRow(instance);
            if (!isRetained) Note(instance, changed);
        }

        while (old < before.Length) Note(before[old++].Instance, changed);
        return rows;
    }

    /// <summary>Compares instances in catalog order. A mismatch with the catalog's actual order only causes extra recomputation.</summary>
    private static bool Precedes(CheckServiceNode left, CheckServiceNode right)
    {
        if (ReferenceEquals(left, right)) return false;
        int order = string.CompareOrdinal(left.Node.Name.ToLowerInvariant(), right.Node.Name.ToLowerInvariant());
        return (order != 0 ? order : string.CompareOrdinal(left.Service.Id.ToLowerInvariant(), right.Service.Id.ToLowerInvariant())) < 0;
    }

    private static void Note(CheckServiceNode instance, HashSet<string> changed)
    {
        changed.Add(instance.Service.Service);
        changed.Add(GetDestination(instance.Service));
    }

    private static Row GetRow(CheckServiceNode instance) =>
        new(instance, ComputeHash(instance.Service.Service), ComputeHash(GetDestination(instance.Service)));

    private static string GetDestination(NodeService service) =>
        service.Kind == ServiceKinds.ConnectProxy ? service.Proxy.DestinationServiceName : service.Service;

    private static int ComputeHash(string name) => name.GetHashCode(StringComparison.Ordinal);

    private List<Line> GetLines(IEnumerable<T> items)
    {
        var lines = new List<Line>();
        var buffer = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(buffer, JsonLayout.Compact);
        foreach (T item in items)
        {
            write(writer, item);
            writer.Flush();
            lines.Add(new Line(getName(item), ComputeHash(getName(item)), buffer.WrittenSpan.ToArray()));
            buffer.ResetWrittenCount();
            writer.Reset();
        }

        return lines;
    }

    private static List<Line> Merge(List<Line> retained, List<Line> fresh)
    {
        var lines = new List<Line>(retained.Count + fresh.Count);
        ReadOnlySpan<Line> rest = CollectionsMarshal.AsSpan(retained);
        foreach (Line line in fresh)
        {
            int position = ~rest.BinarySearch(line);
            lines.AddRange(rest[..position]);
            lines.Add(line);
            rest = rest[position..];
        }

        lines.AddRange(rest);
        return lines;
    }

    /// <summary>
    /// An instance with the hashes of the service names that it contributes to, so that it can be matched without dereferencing it.
    /// </summary>
    private readonly record struct Row(CheckServiceNode Instance, int Service, int Destination);

    private sealed record Line(string Name, int Hash, byte[] Json) : IComparable<Line>
    {
        public int CompareTo(Line? other) => string.CompareOrdinal(Name, other?.Name);
    }

    private sealed record Listing(Row[] Rows, IReadOnlyList<GatewayService> Links, List<Line> Lines);
}
