using System.Runtime.InteropServices;
using Consul.Fast.Net;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>
/// The mutable tables that a batch of commands is applied to, and the watches to notify. A command that can fail after its first write
/// takes a <see cref="Savepoint"/> and rolls back to it. Not thread safe.
/// </summary>
internal sealed partial class StateEdit(StateTables tables)
{
    /// <summary>The capacity that a list of changes retains after a large batch.</summary>
    private const int RetainedChanges = 4096;

    public KvTableEdit Kv { get; } = new(tables.Kv);

    public ByteMapEdit<byte[]> KvBySession { get; } = new(tables.KvBySession);

    public ByteMapEdit<int> KvLockFolders { get; } = new(tables.KvLockFolders);

    public ByteMapEdit<ulong> Tombstones { get; } = new(tables.Tombstones);

    /// <summary>The total length of the keys in <see cref="Tombstones"/>, maintained by <see cref="TombstoneCommands"/>.</summary>
    public long TombstoneKeyBytes { get; set; } = tables.TombstoneKeyBytes;

    public ByteMapEdit<Node> Nodes { get; } = new(tables.Nodes);

    public ByteMapEdit<byte[]> NodesById { get; } = new(tables.NodesById);

    public ByteMapEdit<NodeService> Services { get; } = new(tables.Services);

    public ByteMapEdit<NodeService> ServicesByName { get; } = new(tables.ServicesByName);

    public ByteMapEdit<NodeService> ServicesByConnect { get; } = new(tables.ServicesByConnect);

    public ByteMapEdit<HealthCheck> Checks { get; } = new(tables.Checks);

    public ByteMapEdit<HealthCheck> ChecksByInstance { get; } = new(tables.ChecksByInstance);

    public ByteMapEdit<HealthCheck> ChecksByService { get; } = new(tables.ChecksByService);

    public ByteMapEdit<Session> Sessions { get; } = new(tables.Sessions);

    public ByteMapEdit<Session> SessionsByNode { get; } = new(tables.SessionsByNode);

    public ByteMapEdit<Session> SessionsByCheck { get; } = new(tables.SessionsByCheck);

    public ByteMapEdit<Coordinate> Coordinates { get; } = new(tables.Coordinates);

    public ByteMapEdit<IndexRow> Index { get; } = new(tables.Index);

    public AutopilotConfiguration? Autopilot { get; set; } = tables.Autopilot;

    /// <summary>Set only while Consul's log is imported.</summary>
    public ReplayRules Rules { get; init; }

    /// <summary>The current command's operation, for types that have several; used only for metrics.</summary>
    public string Operation { get; set; } = "";

    /// <summary>The current command's origin; null if the command has no envelope.</summary>
    public CommandOrigin? Origin { get; set; }

    /// <summary>The keys that changed since the last <see cref="NextBatch"/>, in commit order.</summary>
    public List<KvChange> KvChanges { get; } = [];

    /// <summary>The most changes that the KV change log retains. A larger recursive delete records only the keys with a history.</summary>
    public int KvLogCapacity { get; init; } = ChangeLog<KvLogEntry>.GetCapacity(StateStore.DefaultKvLogBytes);

    /// <summary>
    /// The index through which the KV change log must be evicted, because a key was purged or a delete was not recorded since the last
    /// <see cref="NextBatch"/>; or 0.
    /// </summary>
    public ulong KvPurgeIndex { get; set; }

    /// <summary>The nodes, instances and checks that changed since the last <see cref="NextBatch"/>, in commit order.</summary>
    public List<CatalogChange> CatalogChanges { get; } = [];

    /// <summary>The Raft index of the current command; during a restore, the last index of the snapshot.</summary>
    public ulong CommandIndex { get; set; }

    /// <summary>What changed since the last <see cref="NextBatch"/>.</summary>
    public ChangeSet Changes { get; } = new();

    /// <summary>Keys whose lock was released by a session invalidation, with the session's lock-delay.</summary>
    public List<(byte[] Key, TimeSpan Delay)> LockDelays { get; } = [];

    /// <summary>Returns an immutable view of the current tables, unaffected by later edits.</summary>
    public StateTables Freeze()
    {
        MergeImport();
        return FreezeTables();
    }

    private StateTables FreezeTables() => new(
        Kv.Freeze(),
        KvBySession.Freeze(),
        KvLockFolders.Freeze(),
        Tombstones.Freeze(),
        TombstoneKeyBytes,
        Nodes.Freeze(),
        NodesById.Freeze(),
        Services.Freeze(),
        ServicesByName.Freeze(),
        ServicesByConnect.Freeze(),
        Checks.Freeze(),
        ChecksByInstance.Freeze(),
        ChecksByService.Freeze(),
        Sessions.Freeze(),
        SessionsByNode.Freeze(),
        SessionsByCheck.Freeze(),
        Coordinates.Freeze(),
        FreezeIndex(),
        Generic.Freeze(),
        Autopilot);

    /// <summary>Replaces the current tables with <paramref name="version"/>.</summary>
    public void Reset(StateTables version)
    {
        _import = null;
        Kv.Reset(version.Kv);
        KvBySession.Reset(version.KvBySession);
        KvLockFolders.Reset(version.KvLockFolders);
        Tombstones.Reset(version.Tombstones);
        TombstoneKeyBytes = version.TombstoneKeyBytes;
        Nodes.Reset(version.Nodes);
        NodesById.Reset(version.NodesById);
        Services.Reset(version.Services);
        ServicesByName.Reset(version.ServicesByName);
        ServicesByConnect.Reset(version.ServicesByConnect);
        Checks.Reset(version.Checks);
        ChecksByInstance.Reset(version.ChecksByInstance);
        ChecksByService.Reset(version.ChecksByService);
        Sessions.Reset(version.Sessions);
        SessionsByNode.Reset(version.SessionsByNode);
        SessionsByCheck.Reset(version.SessionsByCheck);
        Coordinates.Reset(version.Coordinates);
        Index.Reset(version.Index);
        KvIndex = null;
        Generic.Reset(version.Generic);
        Autopilot = version.Autopilot;
    }

    public Savepoint Save() =>
        new(Freeze(), _batch, Changes.Count, KvChanges.Count, KvPurgeIndex, CatalogChanges.Count, ImportChanges.Count, LockDelays.Count);

    public void Rollback(Savepoint savepoint)
    {
        // A rollback beyond the batch would undo commands that were already published.
        Invariant.Check(savepoint.Batch == _batch, $"state store rolled back into an earlier batch");
        Reset(savepoint.Tables);
        Changes.Truncate(savepoint.ChangeCount);
        CollectionsMarshal.SetCount(KvChanges, savepoint.KvChangeCount);
        KvPurgeIndex = savepoint.KvPurgeIndex;
        CollectionsMarshal.SetCount(CatalogChanges, savepoint.CatalogChangeCount);
        CollectionsMarshal.SetCount(ImportChanges, savepoint.ImportChangeCount);
        CollectionsMarshal.SetCount(LockDelays, savepoint.LockDelayCount);
    }

    /// <summary>Records a change to a row of the catalog.</summary>
    /// <param name="before">The row that the change replaces or removes; null if there is none.</param>
    public void RecordCatalogChange(CatalogTable table, string node, byte[] key, object? before) =>
        CatalogChanges.Add(new CatalogChange(CommandIndex, table, node, key, before));

    /// <summary>Starts a new batch and clears the recorded changes.</summary>
    public void NextBatch()
    {
        Changes.Clear();
        Clear(KvChanges);
        KvPurgeIndex = 0;
        Clear(CatalogChanges);
        Clear(ImportChanges);
        _import?.Edit.NextBatch();
        LockDelays.Clear();
        _batch = (ulong)ByteMapOwner.Next();
    }

    private static void Clear<T>(List<T> changes)
    {
        changes.Clear();
        if (changes.Capacity > RetainedChanges) changes.Capacity = RetainedChanges;
    }

    /// <summary>The state that a failed command rolls back to.</summary>
    public readonly record struct Savepoint(
        StateTables Tables, ulong Batch, int ChangeCount, int KvChangeCount, ulong KvPurgeIndex, int CatalogChangeCount,
        int ImportChangeCount, int LockDelayCount);
}
