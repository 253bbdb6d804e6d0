using Consul.Fast.Storage.Files;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Storage.Tests.Log;

/// <summary>
/// Stops at every file operation, and in the middle of every write, and produces the disk images that a crash there could leave: all writes
/// so far (process kill), only synced writes (power failure), and each combination of the two for the mark file and the log, because the OS
/// may have written back either one on its own.
/// </summary>
internal sealed class CrashPointIo(string directory, Action<CrashPointIo> check) : IDiskIo
{
    private readonly Dictionary<SafeFileHandle, string> _paths = [];
    private readonly Dictionary<string, byte[]> _synced = Directory.EnumerateFiles(directory, "*", SearchOption.AllDirectories)
        .ToDictionary(path => path, File.ReadAllBytes);
    private readonly HashSet<string> _durableNames = [.. Directory.EnumerateFiles(directory, "*", SearchOption.AllDirectories)];

    public int Steps { get; private set; }

    public SafeFileHandle Open(string path, long size)
    {
        Step();
        if (!File.Exists(path))
        {
            // Crash points with the file created but empty, and then half preallocated.
            File.WriteAllBytes(path, []);
            Step();
            File.WriteAllBytes(path, new byte[size / 2]);
            Step();
        }
        var file = DiskIo.Instance.Open(path, size);
        _paths[file] = path;
        _synced[path] = Content(path);
        Step();
        return file;
    }

    public void Write(SafeFileHandle file, ReadOnlySpan<byte> bytes, long offset)
    {
        Step();
        // The mark file fits in one sector, which is written atomically.
        if (!_paths.GetValueOrDefault(file, "").EndsWith("mark", StringComparison.Ordinal))
        {
            DiskIo.Instance.Write(file, bytes[..(bytes.Length / 2)], offset);
            Step();
        }
        DiskIo.Instance.Write(file, bytes, offset);
        Step();
    }

    public void Sync(SafeFileHandle file)
    {
        if (_paths.TryGetValue(file, out var path)) _synced[path] = Content(path);
        else foreach (var any in Live()) _synced[any] = Content(any);
        Step();
    }

    public void Delete(string path)
    {
        DiskIo.Instance.Delete(path);
        Step();
    }

    public void SyncDirectory(string path)
    {
        _durableNames.RemoveWhere(name => Path.GetDirectoryName(name) == path && !File.Exists(name));
        _durableNames.UnionWith(Live().Where(name => Path.GetDirectoryName(name) == path));
        Step();
    }

    /// <summary>Writes each directory state that a crash at this point could leave to <paramref name="image"/>, one at a time.</summary>
    public IEnumerable<string> Images(string image)
    {
        foreach (var (markSurvives, logSurvives) in ((bool, bool)[])[(true, true), (false, false), (true, false), (false, true)])
        {
            if (Directory.Exists(image)) Directory.Delete(image, recursive: true);
            Directory.CreateDirectory(Path.Combine(image, "log"));
            foreach (var path in Live().Union(_durableNames))
            {
                var survives = path.EndsWith("mark", StringComparison.Ordinal) ? markSurvives : logSurvives;
                var target = Path.Combine(image, Path.GetRelativePath(directory, path));
                if (survives && File.Exists(path)) File.WriteAllBytes(target, Content(path));
                else if (!survives && _durableNames.Contains(path)) File.WriteAllBytes(target, _synced[path]);
            }
            yield return $"step {Steps}: mark {(markSurvives ? "kept" : "lost")}, log {(logSurvives ? "kept" : "lost")}";
        }
    }

    private void Step()
    {
        Steps++;
        check(this);
    }

    private IEnumerable<string> Live() => Directory.EnumerateFiles(directory, "*", SearchOption.AllDirectories);

    private static byte[] Content(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return bytes;
    }
}
