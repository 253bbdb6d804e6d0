using System.Security.Cryptography;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Compatibility;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Inspection;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Snapshots;
using Consul.Fast.Storage.State.Downgrade;

namespace Consul.Fast.Daemon.Server.Restore;

/// <summary>The verified file of <c>agent -restore</c>, which becomes the first Raft snapshot of a new cluster.</summary>
internal sealed class InitialSnapshot : IDisposable
{
    /// <summary>Gossip tags share 512 bytes, so the checksum is a truncated hash.</summary>
    private const int ChecksumBytes = 16;

    /// <summary>The term and the log index that the configuration of a bootstrapped cluster has.</summary>
    private const ulong First = 1;

    private readonly WorkQueue _files;
    private readonly ReadSnapshot _read;

    /// <summary>The highest state level whose content is restored.</summary>
    private readonly int _level = StateFeature.SupportedLevel;

    /// <summary>The entry that pauses the peerings, or none.</summary>
    private readonly SystemMetadataEntry[] _pause = [];

    /// <summary>Restores a state on trial. Blocks, so it must run on <paramref name="files"/>.</summary>
    /// <exception cref="InvalidDataException">The state cannot be restored.</exception>
    public InitialSnapshot(ReadSnapshot read, WorkQueue files, int? maxStateLevel, bool resumesPeerings)
    {
        (_read, _files) = (read, files);
        var compatibility = new SnapshotCompatibility();
        var peerings = new RestoredPeerings();
        Action<object> observe = compatibility.Observe;
        _ = ScratchState.Restore(read.State, observe + peerings.Observe);
        if (compatibility.Error is { } error) throw new InvalidDataException(error);
        read.State.Position = 0;
        bool omitsPeerings = maxStateLevel < ClusterPeering.Level && compatibility.MayOmitPeerings(SnapshotLevel.Measure(read.State));
        if (omitsPeerings) _level = SnapshotCompatibility.LevelWithoutPeerings;
        (UsesMesh, UsesPeering) = (compatibility.UsesMesh, compatibility.UsesPeering && !omitsPeerings);
        if (peerings.AreFromBackup && !resumesPeerings) _pause = [RestoredPeerings.CreatePause(read.Meta.Index)];
        using DowngradedState state = OpenState();
        using var paused = new StateWithMetadata(state, _pause);
        Checksum = Convert.ToHexStringLower(SHA256.HashData(paused), 0, ChecksumBytes);
        Content = state.Level.Highest;
        Warnings = [.. state.Warnings, .. compatibility.Warnings, .. compatibility.Notes, .. _pause.Select(_ => peerings.Warning)];
        if (omitsPeerings) Warnings = [SnapshotCompatibility.DescribeOmittedPeerings($"max_state_level is {maxStateLevel}"), .. Warnings];
    }

    /// <summary>Covers the state after conversion, so equal checksums mean equal states, whatever the server versions.</summary>
    public string Checksum { get; }

    /// <summary>The content with the highest state level, at which the cluster starts.</summary>
    public StateFeature Content { get; }

    /// <summary>Describes everything that is dropped, is changed or stops working.</summary>
    public IReadOnlyList<string> Warnings { get; }

    /// <inheritdoc cref="SnapshotCompatibility.UsesMesh"/>
    public bool UsesMesh { get; }

    /// <inheritdoc cref="SnapshotCompatibility.UsesPeering"/>
    public bool UsesPeering { get; }

    /// <summary>The Raft index of the restored state, which is above every index in the file.</summary>
    public ulong Index => _read.Meta.Index + 1;

    /// <summary>Unpacks the file and restores it on trial.</summary>
    /// <exception cref="ConfigException">The file is unreadable or cannot be restored.</exception>
    public static async Task<InitialSnapshot> OpenAsync(
        string path, string temporaryDirectory, int? maxStateLevel, bool resumesPeerings, CancellationToken cancellation)
    {
        var files = new WorkQueue("initial-snapshot");
        ReadSnapshot? read = null;
        try
        {
            await using (FileStream archive = await files.RunAsync(() => File.OpenRead(path)))
                read = await SnapshotArchive.ReadAsync(archive, temporaryDirectory, cancellation);
            return await files.RunAsync(() => new InitialSnapshot(read, files, maxStateLevel, resumesPeerings));
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException or InvalidDataException or SnapshotFileException)
        {
            read?.Dispose();
            string reason = ex is InvalidDataException or SnapshotFileException ? ex.Message : GoErrors.Reason(ex, path);
            throw new ConfigException($"cannot restore snapshot {GoText.Quote(path)}: {reason}");
        }
    }

    /// <summary>
    /// Stores the state and the initial configuration as one Raft snapshot, so that a crash leaves both or neither. Call before Raft
    /// starts.
    /// </summary>
    /// <param name="level">The cluster's state level, unless the content needs a higher one.</param>
    public Task StoreAsync(ServerStorage storage, ClusterConfiguration configuration, ulong term = First, int level = 0) =>
        _files.RunAsync(() => WriteAsync(storage, configuration, term, Math.Max(level, Content.Level))).Unwrap();

    public void Dispose() => _read.Dispose();

    private async Task WriteAsync(ServerStorage storage, ClusterConfiguration configuration, ulong term, int level)
    {
        HardState voted = storage.Log.HardState;
        storage.Log.SetHardState(voted.Term < term ? new HardState(term, 0, "") : voted with { IsUnproven = false });
        storage.Log.Sync();

        using DowngradedState state = OpenState();
        using var leveled = new StateWithMetadata(state, StateWithMetadata.CreateLevelEntries(() => level));
        using var complete = new StateWithMetadata(leveled,
        [
            // The first leader assigns a new ID.
            StateWithMetadata.CreateEntry(SystemMetadataEntry.ClusterId, ""),
            StateWithMetadata.CreateEntry(SystemMetadataEntry.OlderServers, OlderServers.None.WithThisRelease().Format()),
            StateWithMetadata.CreateEntry(SystemMetadataEntry.RestoreGrace, ""),
            new SystemMetadataEntry(SystemMetadataEntry.LastRestore, "", Index, Index),
            .. _pause,
        ]);
        await using ISnapshotSink sink = storage.Snapshots.Create(Index, term, configuration, First);
        complete.CopyTo(sink.Stream);
        await sink.CommitAsync();
    }

    private DowngradedState OpenState()
    {
        _read.State.Position = 0;
        return new DowngradedState(_read.State, _level);
    }
}
