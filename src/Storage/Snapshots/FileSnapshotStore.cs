using System.Globalization;
using Consul.Fast.Consensus;
using Consul.Fast.Net;
using Consul.Fast.Net.Platform;
using Consul.Fast.Storage.Files;
using Consul.Fast.Storage.Log;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Storage.Snapshots;

/// <summary>
/// Stores snapshots as directories named <c>term-index-milliseconds</c>, each with a metadata file and a state file. A directory gets its
/// final name only once its contents are durable, and is renamed again before it is deleted. Thread safe.
/// </summary>
public sealed class FileSnapshotStore : ISnapshotStore
{
    internal const string DirectoryName = "snapshots";
    internal const string MetaFile = "meta.json";
    internal const string StateFile = "state.lz4";
    internal const string UnfinishedSuffix = ".tmp";

    private readonly Lock _gate = new();
    private readonly SpareSnapshot _spare = new(GradualDeleter.Shared);
    private readonly string _directory;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly int _retained;
    private readonly string _raftDirectory;

    /// <param name="directory">The directory for the log and snapshots; snapshots are in its <c>snapshots</c> subdirectory.</param>
    /// <param name="retained">The number of complete snapshots to retain.</param>
    /// <exception cref="DataFormatException">The data was written by a newer version.</exception>
    public FileSnapshotStore(string directory, TimeProvider time, ILogger? logger = null, int retained = 2)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(retained, 1);
        FormatVersion.Check(directory);
        _directory = Path.Combine(directory, DirectoryName);
        _raftDirectory = directory;
        _time = time;
        _logger = logger ?? NullLogger.Instance;
        _retained = retained;
        PlatformFiles.CreateDirectory(_directory, PlatformFiles.PrivateDirectory);
        foreach (var unfinished in Directory.EnumerateDirectories(_directory, "*" + UnfinishedSuffix))
            GradualDeleter.Shared.DeleteDirectory(unfinished);
        // Log compaction relies on these snapshots, and the previous process may have exited between a rename and its sync.
        DiskSync.SyncDirectory(_directory);
        DiskSync.SyncDirectory(directory);
    }

    public string Location => _directory;

    public IReadOnlyList<SnapshotMeta> List()
    {
        var found = new List<SnapshotMeta>();
        foreach (var (id, meta, error) in ReadAll())
        {
            if (meta is not null) found.Add(meta);
            else StorageLog.SkippedSnapshot(_logger, id, error);
        }
        found.Sort(NewestFirst);
        return found;
    }

    public IReadOnlyList<string> FindDamage() =>
        [.. ReadAll().Where(s => s.Meta is null && IsId(s.Id)).Select(s => s.Error)];

    public ISnapshotSink Create(ulong index, ulong term, ClusterConfiguration configuration, ulong configurationIndex)
    {
        // Not at the start, which must succeed on a full disk.
        FormatVersion.RaiseForSnapshot(_raftDirectory);
        lock (_gate)
        {
            for (var time = _time.GetUtcNow().ToUnixTimeMilliseconds(); ; time++)
            {
                var id = $"{term}-{index}-{time}";
                var path = GetPath(id);
                if (Directory.Exists(path) || Directory.Exists(path + UnfinishedSuffix)) continue;
                PlatformFiles.CreateDirectory(path + UnfinishedSuffix, PlatformFiles.PrivateDirectory);
                CleanUp(() => _spare.MoveInto(path + UnfinishedSuffix));
                var meta = new SnapshotMeta(id, index, term, configuration, configurationIndex, Size: 0);
                try
                {
                    return new FileSnapshotSink(this, path, meta);
                }
                catch
                {
                    CleanUp(() => DeleteUnstarted(path + UnfinishedSuffix));
                    throw;
                }
            }
        }
    }

    /// <exception cref="FileNotFoundException">The snapshot has since been replaced by a newer one.</exception>
    public Stream Open(SnapshotMeta snapshot)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        var path = Path.Combine(GetPath(snapshot.Id), StateFile);
        try
        {
            return BlockReader.Open(path);
        }
        catch (DirectoryNotFoundException ex)
        {
            throw new FileNotFoundException($"snapshot {snapshot.Id} is gone", path, ex);
        }
    }

    public void Remove(SnapshotMeta snapshot)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        var path = GetPath(snapshot.Id);
        lock (_gate)
        {
            if (!Directory.Exists(path)) return;
            Directory.Move(path, path + UnfinishedSuffix);
            DiskSync.SyncDirectory(_directory);
            GradualDeleter.Shared.DeleteDirectory(path + UnfinishedSuffix);
        }
    }

    /// <summary>Returns whether the log and snapshot directory contains any snapshots, readable or not.</summary>
    internal static bool HasAny(string directory)
    {
        var snapshots = Path.Combine(directory, DirectoryName);
        return Directory.Exists(snapshots) && Directory.EnumerateDirectories(snapshots).Any(path => IsId(Path.GetFileName(path)));
    }

    /// <summary>Renames a finished snapshot to its final name and removes snapshots beyond the retention limit.</summary>
    internal void Publish(string path)
    {
        lock (_gate)
        {
            DiskSync.SyncDirectory(path + UnfinishedSuffix);
            Directory.Move(path + UnfinishedSuffix, path);
            try
            {
                DiskSync.SyncDirectory(_directory);
            }
            catch (IOException)
            {
                // The caller treats the snapshot as not stored and rolls a restore back, so the next start must not load it.
                Directory.Move(path, path + UnfinishedSuffix);
                throw;
            }

            foreach (var old in List().Skip(_retained)) CleanUp(() => Retire(GetPath(old.Id)));
        }
    }

    private IEnumerable<(string Id, SnapshotMeta? Meta, string Error)> ReadAll()
    {
        foreach (var path in Directory.EnumerateDirectories(_directory))
        {
            if (path.EndsWith(UnfinishedSuffix, StringComparison.Ordinal)) continue;
            var (meta, error) = ReadMeta(path);
            yield return (Path.GetFileName(path), meta, error);
        }
    }

    /// <summary>Returns whether a directory name is a snapshot ID; unrelated directories may exist alongside the snapshots.</summary>
    internal static bool IsId(string name)
    {
        var parts = name.Split('-');
        return parts.Length == 3 && parts.All(p => ulong.TryParse(p, NumberStyles.None, CultureInfo.InvariantCulture, out _));
    }

    private static (SnapshotMeta? Meta, string Error) ReadMeta(string path)
    {
        var file = Path.Combine(path, MetaFile);
        try
        {
            var meta = SnapshotMetaJson.DecodeStored(File.ReadAllBytes(file));
            if (meta.Id != Path.GetFileName(path)) return (null, $"{file} describes snapshot {meta.Id}");
            var error = BlockStream.FindEndError(Path.Combine(path, StateFile), meta.Size);
            return error is null ? (meta, "") : (null, error);
        }
        catch (InvalidDataException error)
        {
            return (null, $"{file}: {error.Message}");
        }
        catch (IOException error)
        {
            return (null, error.Message);
        }
    }

    internal static int NewestFirst(SnapshotMeta a, SnapshotMeta b)
    {
        var order = b.Term.CompareTo(a.Term);
        if (order == 0) order = b.Index.CompareTo(a.Index);
        return order == 0 ? string.CompareOrdinal(b.Id, a.Id) : order;
    }

    private void Retire(string path)
    {
        Directory.Move(path, path + UnfinishedSuffix);
        _spare.KeepOrDelete(path + UnfinishedSuffix);
    }

    /// <summary>Deletes a directory that has at most a state file. Listing it would fail if the process is out of descriptors.</summary>
    private static void DeleteUnstarted(string unfinished)
    {
        var state = Path.Combine(unfinished, StateFile);
        if (File.Exists(state)) GradualDeleter.Shared.Delete(state);
        Directory.Delete(unfinished);
    }

    /// <summary>
    /// Cleans up an old snapshot, logging errors so they do not fail the new snapshot. Leftovers are removed at the next start.
    /// </summary>
    private void CleanUp(Action old)
    {
        try
        {
            old();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            StorageLog.CannotRemoveSnapshot(_logger, failure.Message);
        }
    }

    private string GetPath(string id) => Path.Combine(_directory, id);
}
