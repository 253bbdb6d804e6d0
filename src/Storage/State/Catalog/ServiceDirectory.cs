using System.Runtime.InteropServices;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>
/// The service list of one version of the catalog, optionally filtered. Immutable. The directory of another version is derived from the
/// differences between the tables, and only a change that can affect a service's entry causes a scan of that service's instances.
/// </summary>
public sealed class ServiceDirectory
{
    public static readonly ServiceDirectory Empty = new(new Source(ByteMap<Node>.Empty, ByteMap<NodeService>.Empty, null), [], null);

    private const int EntryBytes = 128;

    /// <summary>Searching more tags than this for each changed instance could cost more than one scan of the service.</summary>
    private const int SearchedTagsMax = 32;

    private readonly ByteMap<Node> _nodes;
    private readonly ByteMap<NodeService> _instances;

    /// <summary>One entry for each case-sensitive service name, whether or not it is listed, in ordinal order.</summary>
    private readonly List<Entry> _entries;

    /// <param name="services">The list, if it is known to be unchanged.</param>
    private ServiceDirectory(Source source, List<Entry> entries, IReadOnlyList<ServiceTags>? services)
    {
        (_nodes, _instances, _entries) = (source.Nodes, source.Instances, entries);
        Services = services ?? entries.Where(static entry => entry.IsListed).Select(static entry => entry.Row).ToList();
        foreach (Entry entry in entries)
        {
            HasHidden |= (entry.Traits & Traits.Hidden) != 0;
            Size += EntryBytes + (IntPtr.Size * entry.Row.Tags.Count);
        }
    }

    /// <summary>Copies a directory for tables that have the same entries.</summary>
    private ServiceDirectory(Source source, ServiceDirectory other)
    {
        (_nodes, _instances, _entries) = (source.Nodes, source.Instances, other._entries);
        (Services, HasHidden, Size) = (other.Services, other.HasHidden, other.Size);
    }

    /// <summary>The facts about an instance that the directory records. An entry has the union over its instances.</summary>
    [Flags]
    private enum Traits
    {
        None = 0,
        Listed = 1,
        Hidden = 2,
        Typical = 4,
        IngressGateway = 8,
    }

    /// <summary>
    /// The services that have a listed instance, ordered by name, with the distinct tags of those instances in order of first occurrence.
    /// A derived directory has the same list object unless the list has changed.
    /// </summary>
    public IReadOnlyList<ServiceTags> Services { get; }

    /// <summary>Whether the filter reported any instance as hidden.</summary>
    public bool HasHidden { get; }

    /// <summary>The approximate size in bytes, without the tables and strings that it shares with the state.</summary>
    public long Size { get; }

    /// <summary>Returns the names that have a typical instance or, optionally, an ingress gateway.</summary>
    internal IEnumerable<string> GetTypicalNames(bool withIngress)
    {
        Traits wanted = withIngress ? Traits.Typical | Traits.IngressGateway : Traits.Typical;
        return _entries.Where(entry => (entry.Traits & wanted) != 0).Select(static entry => entry.Row.Service);
    }

    /// <summary>Returns whether an unfiltered directory describes the tables.</summary>
    internal bool IsCurrent(StateTables tables) => ReferenceEquals(_instances, tables.ServicesByName);

    /// <summary>Returns the directory of other tables, which may be older, newer or from another lineage.</summary>
    /// <param name="filter">Must be equivalent to the filter that this directory was built with; null lists all instances.</param>
    internal ServiceDirectory Update(StateTables tables, DirectoryFilter? filter)
    {
        ByteMap<Node> nodes = filter is null ? ByteMap<Node>.Empty : tables.Nodes;
        if (IsCurrent(tables) && ReferenceEquals(_nodes, nodes)) return this;
        var after = new Source(nodes, tables.ServicesByName, filter);
        var stale = new HashSet<string>(StringComparer.Ordinal);
        foreach (ByteMapChange<NodeService> change in FindChanges(tables, nodes)) MarkStale(change, after, stale);
        if (stale.Count == 0) return new ServiceDirectory(after, this);
        List<Entry> entries = Merge(stale, after.Scan(stale), out bool isListChanged);
        return new ServiceDirectory(after, entries, isListChanged ? null : Services);
    }

    /// <summary>Returns the changed instances, and the instances on changed nodes, with their keys in the table by service name.</summary>
    private IEnumerable<ByteMapChange<NodeService>> FindChanges(StateTables tables, ByteMap<Node> nodes) =>
        ByteMapDiff.Compare(_instances, tables.ServicesByName).Concat(ByteMapDiff.Compare(_nodes, nodes)
            .Where(static node => node is { Before: not null, After: not null }).SelectMany(node => ListInstancesOn(tables, node.Key)));

    private static List<ByteMapChange<NodeService>> ListInstancesOn(StateTables tables, byte[] node)
    {
        var instances = new List<ByteMapChange<NodeService>>();
        foreach (ByteMapEntry<NodeService> row in tables.Services.WithPrefix([.. node, 0]))
            instances.Add(new([.. RowKey.GetScope(row.Value.Service), .. row.Key], row.Value, row.Value));
        return instances;
    }

    /// <summary>Adds the names whose entries a change may affect.</summary>
    private void MarkStale(ByteMapChange<NodeService> change, Source after, HashSet<string> stale)
    {
        (byte[] key, NodeService? old, NodeService? current) = change;
        if (old is not null && old.Service == current?.Service
            && (stale.Contains(old.Service) || IsEquivalent(key, old, current, after)))
        {
            return;
        }

        if (old is not null && !stale.Contains(old.Service) && FindSettled(old.Service, key) is null) stale.Add(old.Service);
        if (current is null || stale.Contains(current.Service)) return;
        if (FindSettled(current.Service, key)?.Covers(after.GetTraits(key, current), current.Tags ?? []) != true)
            stale.Add(current.Service);
    }

    private bool IsEquivalent(byte[] key, NodeService old, NodeService current, Source after) =>
        (old.Tags ?? []).SequenceEqual(current.Tags ?? [])
        && (after with { Nodes = _nodes }).GetTraits(key, old) == after.GetTraits(key, current);

    /// <summary>Returns a service's entry if it is determined entirely by instances before a key, and otherwise null.</summary>
    private Entry? FindSettled(string name, byte[] key)
    {
        int position = Search(name);
        return position >= 0 && _entries[position].LastSourceKey.AsSpan().SequenceCompareTo(key) < 0 ? _entries[position] : null;
    }

    /// <summary>Replaces the entries of the stale names. A stale name without a fresh entry has no instances left.</summary>
    private List<Entry> Merge(HashSet<string> stale, Dictionary<string, Entry> fresh, out bool isListChanged)
    {
        isListChanged = false;
        var merged = new List<Entry>(_entries.Count + fresh.Count);
        ReadOnlySpan<Entry> entries = CollectionsMarshal.AsSpan(_entries);
        int copied = 0;
        foreach (string name in stale.Order(StringComparer.Ordinal))
        {
            int position = Search(name);
            Entry? old = position >= 0 ? entries[position] : null, entry = fresh.GetValueOrDefault(name);
            merged.AddRange(entries[copied..(old is null ? ~position : position)]);
            copied = old is null ? ~position : position + 1;
            if (entry is not null) merged.Add(entry);
            isListChanged |= entry is { IsListed: true }
                ? old is not { IsListed: true } || !old.Row.Tags.SequenceEqual(entry.Row.Tags)
                : old is { IsListed: true };
        }

        merged.AddRange(entries[copied..]);
        return merged;
    }

    /// <returns>The position of a name's entry, or the complement of the position at which it belongs.</returns>
    private int Search(string name) => CollectionsMarshal.AsSpan(_entries).BinarySearch(new NameProbe(name));

    private readonly struct NameProbe(string name) : IComparable<Entry>
    {
        public int CompareTo(Entry? other) => string.CompareOrdinal(name, other?.Row.Service);
    }

    /// <param name="LastSourceKey">The key of the last instance that adds a tag or a trait to the instances before it.</param>
    private sealed record Entry(ServiceTags Row, Traits Traits, byte[] LastSourceKey)
    {
        public bool IsListed => (Traits & Traits.Listed) != 0;

        /// <summary>Returns true if an instance is known to add nothing to the entry.</summary>
        public bool Covers(Traits traits, IReadOnlyList<string> tags) => (traits & ~Traits) == 0
            && ((traits & Traits.Listed) == 0 || (Row.Tags.Count <= SearchedTagsMax && tags.All(Row.Tags.Contains)));
    }

    /// <summary>Accumulates an entry from a service's instances, in key order.</summary>
    private sealed class EntryBuilder
    {
        private readonly List<string> _tags = [];
        private readonly HashSet<string> _seen = [];
        private Traits _traits;
        private byte[]? _lastSourceKey;

        public void Add(ReadOnlySpan<byte> key, Traits traits, IReadOnlyList<string> tags)
        {
            if (_lastSourceKey is null || (traits & ~_traits) != 0) _lastSourceKey = key.ToArray();
            _traits |= traits;
            if ((traits & Traits.Listed) == 0) return;
            int known = _tags.Count;
            for (int i = 0; i < tags.Count; i++)
            {
                if (_seen.Add(tags[i])) _tags.Add(tags[i]);
            }

            if (_tags.Count > known) _lastSourceKey = key.ToArray();
        }

        public Entry Build(string name) => new(new ServiceTags(name, _tags.ToArray()), _traits, _lastSourceKey!);
    }

    /// <summary>One version of the tables, as a filter sees it.</summary>
    /// <param name="Instances">By service name, node and service ID.</param>
    private readonly record struct Source(ByteMap<Node> Nodes, ByteMap<NodeService> Instances, DirectoryFilter? Filter)
    {
        /// <summary>Builds the entries of the names that have instances.</summary>
        public Dictionary<string, Entry> Scan(HashSet<string> names)
        {
            var entries = new Dictionary<string, Entry>(names.Count, StringComparer.Ordinal);
            // Names that differ only in case share a range of the table, which is scanned once.
            foreach (IGrouping<string, string> spellings in names.GroupBy(static name => name.ToLowerInvariant()))
            {
                var builders = spellings.ToDictionary(static name => name, static _ => (EntryBuilder?)null, StringComparer.Ordinal);
                foreach (ByteMapEntry<NodeService> row in Instances.WithPrefix(RowKey.GetScope(spellings.Key)))
                {
                    NodeService instance = row.Value;
                    if (!builders.TryGetValue(instance.Service, out EntryBuilder? builder)) continue;
                    if (builder is null) builders[instance.Service] = builder = new EntryBuilder();
                    builder.Add(row.Key, GetTraits(row.Key, instance), instance.Tags ?? []);
                }

                foreach ((string name, EntryBuilder? builder) in builders)
                {
                    if (builder is not null) entries.Add(name, builder.Build(name));
                }
            }

            return entries;
        }

        public Traits GetTraits(ReadOnlySpan<byte> key, NodeService instance)
        {
            Traits kind = instance.Kind switch
            {
                "" => Traits.Typical,
                ServiceKinds.IngressGateway => Traits.IngressGateway,
                _ => Traits.None,
            };
            if (Filter is null) return kind | Traits.Listed;
            if (FindNode(key) is not { } node) return kind;
            (bool isListed, bool isHidden) = Filter(node, instance);
            return kind | (isListed ? Traits.Listed : Traits.None) | (isHidden ? Traits.Hidden : Traits.None);
        }

        private Node? FindNode(ReadOnlySpan<byte> key) => Nodes.Get(RowKey.GetFirstPart(key[(RowKey.GetFirstPart(key).Length + 1)..]));
    }
}

/// <summary>
/// Decides whether an instance contributes to a service list, and whether ACLs hide anything about it. The result must depend only on the
/// arguments.
/// </summary>
public delegate (bool IsListed, bool IsHidden) DirectoryFilter(Node node, NodeService instance);
