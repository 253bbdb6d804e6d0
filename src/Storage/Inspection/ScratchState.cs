using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.State.Downgrade;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.Inspection;

/// <summary>A snapshot restored as a server would restore it, but only for inspection. Thread safe.</summary>
public sealed class ScratchState
{
    private readonly RestoredState _restored;

    private ScratchState(RestoredState restored, DowngradedState source)
    {
        (_restored, Warnings, Level) = (restored, source.Warnings, source.Level.Required.Max(source.Level.Highest));
        foreach (ByteMapEntry<ImportedCatalog> catalog in Tables.Generic.Get(ImportedCatalog.Table).All())
            Imports.Add(catalog.Value.Peer, catalog.Value.Tables);
    }

    /// <inheritdoc cref="DowngradedState.Warnings"/>
    public IReadOnlyList<string> Warnings { get; }

    /// <summary>The content with the highest state level.</summary>
    public StateFeature Level { get; }

    internal StateTables Tables => _restored.Tables;

    /// <summary>The catalogs of cluster peers, by peer name.</summary>
    internal SortedDictionary<string, StateTables> Imports { get; } = new(StringComparer.Ordinal);

    internal IReadOnlyList<KeyValuePair<ulong, ChunkedOperation>> Chunks => _restored.Chunks;

    /// <param name="observer">Receives the decoded records, as for <see cref="DowngradedState"/>.</param>
    /// <exception cref="InvalidDataException">The stream cannot be restored; the message says why and where.</exception>
    public static ScratchState Restore(Stream state, Action<object>? observer = null)
    {
        using var downgraded = new DowngradedState(state, observer: observer);
        RestoredState restored = SnapshotReader.Read(downgraded);
        return new ScratchState(restored, downgraded);
    }

    /// <summary>Returns the number of records per type, omitting empty types.</summary>
    public IReadOnlyList<KeyValuePair<string, int>> Count()
    {
        List<KeyValuePair<string, int>> counts = TableCounts.Count(StateSchema.AllTables, [Tables], prefix: "");
        if (Chunks.Count > 0) counts.Add(new("unfinished large writes", Chunks.Count));
        return [.. counts, .. TableCounts.Count(StateSchema.CatalogTables, Imports.Values, prefix: "imported ")];
    }

    /// <summary>Returns the inconsistencies that would affect a server restoring this state, one sentence each.</summary>
    /// <param name="snapshotIndex">The Raft index in the snapshot's metadata.</param>
    public IReadOnlyList<string> FindErrors(ulong snapshotIndex)
    {
        var errors = new List<string>();
        foreach (ByteMapEntry<IndexRow> row in Tables.Index.All())
        {
            if (row.Value.Value > snapshotIndex && row.Value.Name != IndexNames.CaSerial)
                errors.Add($"index {GoText.Quote(row.Value.Name)} is {row.Value.Value}, beyond the snapshot's own index {snapshotIndex}");
        }

        foreach (KvRow entry in Tables.Kv.WithPrefix([]))
        {
            string session = entry.Session;
            if (session.Length > 0 && Tables.Sessions.Get(RowKey.FromUuid(session)) is null)
                errors.Add($"key {GoText.Quote(entry.Key)} is locked by session {session}, which does not exist");
        }

        foreach (ByteMapEntry<Session> session in Tables.Sessions.All())
        {
            if (Tables.Nodes.Get(RowKey.FromName(session.Value.Node)) is null)
                errors.Add($"session {session.Value.Id} belongs to node {GoText.Quote(session.Value.Node)}, which does not exist");
        }

        return errors;
    }

    internal StateTables GetImports(string peer) => Imports.GetValueOrDefault(peer, StateTables.Empty);
}
