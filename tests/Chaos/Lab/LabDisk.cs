using System.Globalization;

namespace Consul.Fast.Chaos.Tests.Lab;

/// <summary>
/// One server's disk: a file system in an in-memory image file. It can be filled, or stalled so that writes and syncs block in the kernel
/// until it is resumed. A process that is blocked there cannot even be killed.
/// </summary>
internal sealed class LabDisk : IDisposable
{
    private static readonly string s_memory = Directory.Exists("/dev/shm") ? "/dev/shm" : System.IO.Path.GetTempPath();
    private bool _stalled;

    private LabDisk(string path) => Path = path;

    /// <summary>The mount point.</summary>
    public string Path { get; }

    private string Ballast => System.IO.Path.Combine(Path, "ballast");

    /// <param name="path">An empty folder to use as the mount point.</param>
    public static LabDisk Create(string path, int megabytes)
    {
        Directory.CreateDirectory(path);
        string image = System.IO.Path.Combine(s_memory, $"consul-fast-{Guid.NewGuid():N}.img");
        try
        {
            using (FileStream file = File.Create(image)) file.SetLength((long)megabytes << 20);
            // No journal: it would still be written while the disk is stalled for writers.
            Tool.Run("mkfs.ext4", "-q", "-F", "-m", "0", "-O", "^has_journal", "-E", "nodiscard,lazy_itable_init=1", image);
            Tool.Run("mount", "-o", "loop", image, path);
            return new LabDisk(path);
        }
        finally
        {
            // The image's content persists as long as it is mounted.
            File.Delete(image);
        }
    }

    /// <summary>Uses up all remaining space.</summary>
    public void Fill()
    {
        long size = new DriveInfo(Path).AvailableFreeSpace;
        for (int part = 0; size >= 4096; part++)
        {
            string file = string.Create(CultureInfo.InvariantCulture, $"{Ballast}{part}");
            if (!Tool.TryRun(out _, "fallocate", "-l", size.ToString(CultureInfo.InvariantCulture), file)) size /= 2;
            else size = Math.Min(size, new DriveInfo(Path).AvailableFreeSpace);
        }
    }

    public void Free()
    {
        foreach (string file in Directory.GetFiles(Path, System.IO.Path.GetFileName(Ballast) + "*")) File.Delete(file);
    }

    public void Stall()
    {
        Tool.Run("fsfreeze", "--freeze", Path);
        _stalled = true;
    }

    public void Resume()
    {
        if (!_stalled) return;
        Tool.Run("fsfreeze", "--unfreeze", Path);
        _stalled = false;
    }

    public void Dispose()
    {
        if (_stalled) Tool.TryRun(out _, "fsfreeze", "--unfreeze", Path);
        Tool.TryRun(out _, "umount", "-l", Path);
    }
}
