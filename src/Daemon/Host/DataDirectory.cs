using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;
using Consul.Fast.Storage.Import;

namespace Consul.Fast.Daemon.Host;

/// <summary>The directory that holds the agent's state.</summary>
internal static class DataDirectory
{
    private const UnixFileMode Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
        | UnixFileMode.GroupRead | UnixFileMode.GroupExecute | UnixFileMode.OtherRead | UnixFileMode.OtherExecute;

    /// <summary>Rejects a directory that no agent has used, if the image's volume hides the place where the agent's data may be.</summary>
    /// <exception cref="ConfigException">The message has the remedy.</exception>
    public static void CheckVolume(string path)
    {
        string[] traces = [Path.Combine(path, "serf"), DataLayout.StandardDirectory(path), DataLayout.ImportedDirectory(path)];
        if (traces.Any(Path.Exists) || ContainerVolumes.FindCoveredVolume(path) is not var (anonymous, covered)) return;
        throw new ConfigException(
            $"data_dir \"{path}\" is empty, and is on an anonymous volume that hides a directory of the mount at {covered}. "
            + $"Mount that directory at {anonymous} too, or move the mount to another path and set data_dir to the directory there");
    }

    /// <summary>Creates the directory if it is missing, verifies that it is writable, and cleans up after a crash.</summary>
    /// <returns>A warning, or null.</returns>
    /// <exception cref="ConfigException">The directory is unusable; the message includes its path.</exception>
    public static string? Prepare(string path)
    {
        if (File.Exists(path)) throw new ConfigException($"data_dir \"{path}\" is not a directory");
        try
        {
            bool isNew = !Directory.Exists(path);
            PlatformFiles.CreateDirectory(path, Mode);
            if (isNew) DiskSync.SyncParentDirectory(path);
            SelectOwner(path);
            string probe = Path.Combine(path, $".write-{Environment.ProcessId}.tmp");
            PlatformFiles.CreatePrivateFile(probe);
            bool isExposed = PlatformFiles.IsOpenToOthers(probe);
            File.Delete(probe);
            AtomicFile.DeleteLeftovers(path, depth: 1);
            return isExposed
                ? $"data_dir \"{path}\" is on a volume that ignores file modes, so other users may be able to read its tokens and keys. "
                    + "Restrict access with the volume's mount options"
                : null;
        }
        catch (Exception e) when (GoErrors.IsFileError(e))
        {
            throw new ConfigException($"data_dir \"{path}\" cannot be written: {GoErrors.Reason(e)}", e);
        }
    }

    /// <summary>Keeps the directory usable for its owner after a run as root, such as a recovery or an import.</summary>
    private static void SelectOwner(string path)
    {
        // HashiCorp's image runs as the owner of the directory, and must be able to use the volume again.
        if (Environment.GetEnvironmentVariable(EnvironmentSource.Image) is { Length: > 0 })
        {
            DataOwner.Select(path);
            return;
        }

        DataOwner.SelectIfUsedByOwner(
            path, Path.Combine(path, NodeIdFile.Name), Path.Combine(path, "serf", "local.snapshot"), DataLayout.StandardDirectory(path),
            DataLayout.ImportedDirectory(path));
    }
}
