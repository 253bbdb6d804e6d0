namespace Consul.Fast.Net.Platform;

/// <summary>
/// The file operations of .NET that behave differently on Windows. It has no file modes: new files inherit their directory's permissions.
/// </summary>
public static class PlatformFiles
{
    public const UnixFileMode PrivateFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    public const UnixFileMode PrivateDirectory = PrivateFile | UnixFileMode.UserExecute;

    /// <summary>Whether a file can be renamed over a file that is open.</summary>
    public static bool CanReplaceOpenFiles => !OperatingSystem.IsWindows();

    /// <summary>The root directory of the file system that holds the operating system.</summary>
    public static string SystemRoot => OperatingSystem.IsWindows() ? Path.GetPathRoot(Environment.SystemDirectory)! : "/";

    /// <summary>Sets the mode of the file if opening creates it.</summary>
    public static FileStreamOptions WithMode(this FileStreamOptions options, UnixFileMode mode)
    {
        if (!OperatingSystem.IsWindows()) options.UnixCreateMode = mode;
        return options;
    }

    /// <summary>Creates a directory and its missing parents. In the data directory, they get the <see cref="DataOwner"/>.</summary>
    /// <param name="mode">Null for the default mode.</param>
    public static DirectoryInfo CreateDirectory(string path, UnixFileMode? mode = null)
    {
        string[] missing = DataOwner.FindMissingDirectories(path);
        DirectoryInfo directory = OperatingSystem.IsWindows() || mode is null
            ? Directory.CreateDirectory(path) : Directory.CreateDirectory(path, mode.Value);
        foreach (string created in missing) DataOwner.Apply(created);
        return directory;
    }

    /// <summary>Creates or overwrites a file. In the data directory, it gets the <see cref="DataOwner"/>.</summary>
    public static void WriteAllText(string path, string text)
    {
        using var file = new StreamWriter(path);
        DataOwner.Apply(path);
        file.Write(text);
    }

    /// <summary>Creates a file if it is missing. Needs no <c>chmod</c>, which volumes with fixed modes reject.</summary>
    public static void CreatePrivateFile(string path)
    {
        if (File.Exists(path)) return;
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        new FileStream(path, options.WithMode(PrivateFile)).Dispose();
    }

    /// <summary>Returns whether a file's mode lets its group or other users read it.</summary>
    public static bool IsOpenToOthers(string path) =>
        !OperatingSystem.IsWindows() && (File.GetUnixFileMode(path) & (UnixFileMode.GroupRead | UnixFileMode.OtherRead)) != 0;

    /// <summary>Applies a mode that the operator has configured.</summary>
    /// <exception cref="IOException">The operating system has no file modes.</exception>
    public static void SetMode(string path, UnixFileMode mode)
    {
        if (OperatingSystem.IsWindows()) throw new IOException($"chmod {path}: Windows has no file modes");
        File.SetUnixFileMode(path, mode);
    }

    /// <summary>
    /// Returns the directory for a temporary copy of a file: the system's, unless that is a missing or read-only <c>/tmp</c>, as in a
    /// hardened container. The file's own directory is next, and then the shared memory that container engines always mount.
    /// </summary>
    public static string GetTemporaryDirectory(string file)
    {
        string system = Path.GetTempPath();
        if (system != "/tmp/") return system;
        return Array.Find([system, Path.GetDirectoryName(file) ?? system, "/dev/shm"], IsWritable) ?? system;
    }

    /// <summary>Returns the file system that contains a path.</summary>
    /// <exception cref="IOException">The path is on a Windows network share.</exception>
    public static DriveInfo GetDrive(string path)
    {
        string full = Path.GetFullPath(path);
        return OperatingSystem.IsWindows() && full.StartsWith('\\') ? throw new IOException($"{path} is not on a drive") : new(full);
    }

    /// <summary>Returns whether an error means that the disk is full or a quota is exhausted.</summary>
    public static bool IsDiskFull(IOException error)
    {
        const int NoSpace = 28, NoQuotaOnLinux = 122, NoQuotaOnBsd = 69, DiskFullOnWindows = unchecked((int)0x80070070);
        return error.HResult is NoSpace or DiskFullOnWindows
            || error.HResult == (OperatingSystem.IsLinux() ? NoQuotaOnLinux : NoQuotaOnBsd);
    }

    private static bool IsWritable(string directory)
    {
        try
        {
            File.Create(Path.Combine(directory, $".write-{Guid.NewGuid():N}.tmp"), bufferSize: 0, FileOptions.DeleteOnClose).Dispose();
            return true;
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
