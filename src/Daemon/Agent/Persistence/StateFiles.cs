using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Net.Platform;
using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Daemon.Agent.Persistence;

/// <summary>
/// A directory of small state files, each named by the SHA-256 of its ID. Files are replaced atomically, so a crash leaves either the old
/// or the new content. Callers must serialize access.
/// </summary>
/// <param name="durable">Whether to fsync each file before it replaces the old version.</param>
internal sealed class StateFiles(string directory, bool durable, ILogger logger)
{
    /// <summary>The smallest unit that a disk writes atomically.</summary>
    private const int SectorBytes = 512;

    /// <summary>Replaces an ID's file. File system errors are thrown.</summary>
    public void Write(string id, ReadOnlySpan<byte> content)
    {
        using AtomicFile? file = Prepare(id, content);
        file?.Replace();
    }

    /// <summary>
    /// Overwrites an ID's file in place, which is much cheaper than replacing it. This is atomic only if the length stays the same and the
    /// content fits in one sector. The write is not synced.
    /// </summary>
    /// <returns>False if nothing was written, and the caller must replace the file.</returns>
    public bool TryOverwrite(string id, ReadOnlySpan<byte> content)
    {
        if (content.Length > SectorBytes) return false;
        try
        {
            using SafeFileHandle file = File.OpenHandle(GetPath(id), FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
            if (RandomAccess.GetLength(file) != content.Length) return false;
            RandomAccess.Write(file, content, fileOffset: 0);
            return true;
        }
        catch (Exception ex) when (ex is FileNotFoundException or DirectoryNotFoundException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>
    /// Stages the new content of an ID's file, which takes effect only when it is placed. Returns null if a durable file already has this
    /// content.
    /// </summary>
    public AtomicFile? Prepare(string id, ReadOnlySpan<byte> content)
    {
        string path = GetPath(id);
        if (durable && TryRead(path) is { } old && content.SequenceEqual(old)) return null;
        CreateDirectory();
        return AtomicFile.Prepare(path, content, durable);
    }

    /// <summary>Replaces a file in this directory by path, when its ID is not known yet.</summary>
    public void WriteAt(string path, ReadOnlySpan<byte> content)
    {
        CreateDirectory();
        AtomicFile.Write(path, content, durable);
    }

    /// <summary>Returns the path in this directory that has the same file name as the given path.</summary>
    public string Beside(string path) => Path.Combine(directory, Path.GetFileName(path));

    /// <summary>Returns whether a path is the file for an ID.</summary>
    public static bool IsOf(string path, string id) => Path.GetFileName(path) == GetName(id);

    /// <summary>Returns the content of an ID's file, or null.</summary>
    public byte[]? Read(string id) => TryRead(GetPath(id));

    /// <summary>Deletes an ID's file, if it exists.</summary>
    public void Delete(string id)
    {
        string path = GetPath(id);
        if (File.Exists(path)) File.Delete(path);
    }

    /// <summary>Returns all files with their content, skipping temporary files left by interrupted writes.</summary>
    public IEnumerable<(string Path, byte[] Content)> All()
    {
        if (!Directory.Exists(directory)) yield break;
        foreach (string path in Directory.GetFiles(directory).Order(StringComparer.Ordinal))
        {
            if (path.EndsWith("tmp", StringComparison.Ordinal)) logger.IgnoringTemporaryFile(path);
            else yield return (path, File.ReadAllBytes(path));
        }
    }

    /// <summary>Renames a file from its legacy MD5 name to its current name.</summary>
    public void UseCurrentName(string path, string id)
    {
        string current = GetPath(id);
        if (path != current && Path.GetFileName(path).Length < Path.GetFileName(current).Length) File.Move(path, current, overwrite: true);
    }

    private void CreateDirectory() => PlatformFiles.CreateDirectory(directory, PlatformFiles.PrivateDirectory);

    private string GetPath(string id) => Path.Combine(directory, GetName(id));

    private static string GetName(string id) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(id)));

    /// <summary>Returns a file's content, or null if it does not exist.</summary>
    public static byte[]? TryRead(string path)
    {
        try
        {
            // Every new ID's file is missing, and an exception costs more than the check.
            return Path.Exists(path) ? File.ReadAllBytes(path) : null;
        }
        catch (Exception ex) when (ex is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }
}
