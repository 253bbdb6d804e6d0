using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Server.Backup;

/// <summary>
/// The snapshots that a leader saves in its data directory before replication first replaces its datacenter's own data. The oldest one is
/// always retained, because later ones may already lack some of that data. Not thread safe.
/// </summary>
internal sealed class FederationBackups
{
    private const string DirectoryName = "before-federation";
    private const int NewestRetained = 2;

    private readonly WorkQueue _disk = new("federation-backups");
    private readonly string _directory;
    private readonly BackupFiles _files;
    private readonly Deferred<BackupWriter> _writer;
    private readonly TimeProvider _time;

    private FederationBackups(string directory, IServerContext server, Deferred<BackupWriter> writer) =>
        (_directory, _files, _writer, _time) = (directory, new BackupFiles(directory, server.Datacenter), writer, server.Time);

    /// <summary>Deletes the unfinished snapshot of a killed server. Returns null in dev mode, which stores nothing.</summary>
    public static FederationBackups? Open(IServerContext server, Deferred<BackupWriter> writer)
    {
        if (!ServerStorage.IsOnDisk(server.Config)) return null;
        string directory = Path.GetFullPath(Path.Combine(server.Config.Node.DataDir, DirectoryName));
        var backups = new FederationBackups(directory, server, writer);
        if (File.Exists(backups._files.Temporary)) File.Delete(backups._files.Temporary);
        return backups;
    }

    /// <returns>The path of the snapshot, or the error.</returns>
    public async Task<RpcResult<string>> SaveAsync(CancellationToken cancellation)
    {
        // File names have a resolution of one second, and an earlier snapshot must not be overwritten.
        while (await ExistsAsync(_files.PathAt(_time.GetUtcNow().UtcDateTime)))
            await Task.Delay(TimeSpan.FromSeconds(1), _time, cancellation);
        RpcResult<SavedBackup> saved = await _writer.Value.SaveAsync(_files, cancellation);
        string? error = saved.Error ?? await _disk.RunAsync(() => Finish(saved.Value.Path));
        return error is null ? RpcResult<string>.Ok(saved.Value.Path) : RpcResult<string>.Fail($"{_directory}: {error}");
    }

    public Task<bool> ExistsAsync(string path) => _disk.RunAsync(() => File.Exists(path));

    /// <summary>Deletes surplus snapshots, and makes a new directory durable. The new file stays even if the clock was set back.</summary>
    /// <returns>The error, or null.</returns>
    private string? Finish(string saved)
    {
        try
        {
            foreach ((string path, _) in _files.List().Where(file => file.Path != saved).Skip(NewestRetained - 1).SkipLast(1))
                _writer.Value.Remove(path);
            DiskSync.SyncParentDirectory(_directory);
            return null;
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            return GoErrors.Reason(ex);
        }
    }
}
