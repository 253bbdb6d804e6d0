using System.Text;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Cli;

/// <summary>
/// A set of files that are created together or not at all. Existing files are never overwritten. New directories, and files that are not
/// marked as public, are accessible only to their owner.
/// </summary>
internal sealed class NewFiles
{
    private const UnixFileMode PrivateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode PublicMode = PrivateMode | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private readonly List<(string Path, byte[] Content, UnixFileMode Mode)> _files = [];

    /// <summary>The files and directories created so far, newest first.</summary>
    private readonly Stack<FileSystemInfo> _created = new();

    public void Add(string path, byte[] content) => _files.Add((path, content, PrivateMode));

    public void Add(string path, string text) => Add(path, Encoding.UTF8.GetBytes(text));

    public void AddPublic(string path, string text) => _files.Add((path, Encoding.UTF8.GetBytes(text), PublicMode));

    /// <exception cref="CommandException">A file exists or cannot be written. Everything that was created has been removed.</exception>
    public void Write()
    {
        foreach ((string path, byte[] content, UnixFileMode mode) in _files)
        {
            try
            {
                CreateFile(Path.GetFullPath(path), content, mode);
            }
            catch (Exception ex) when (GoErrors.IsFileError(ex))
            {
                string error = GoErrors.File("create", path, ex);
                foreach (FileSystemInfo created in _created) created.Delete();
                throw new CommandException($"{error}. Nothing was written.");
            }
        }
    }

    private void CreateFile(string path, byte[] content, UnixFileMode mode)
    {
        CreateDirectory(Path.GetDirectoryName(path)!);
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, BufferSize = 0 }.WithMode(mode);
        using var file = new FileStream(path, options);
        _created.Push(new FileInfo(path));
        file.Write(content);
        DiskSync.SyncFile(file);
        DiskSync.SyncParentDirectory(path);
    }

    private void CreateDirectory(string path)
    {
        if (Directory.Exists(path)) return;
        CreateDirectory(Path.GetDirectoryName(path)!);
        _created.Push(PlatformFiles.CreateDirectory(path, PlatformFiles.PrivateDirectory));
        DiskSync.SyncParentDirectory(path);
    }
}
