using System.Text;

namespace Consul.Fast.Daemon.Http.Ui;

/// <summary>A folder that an operator serves instead of the built-in page; read anew each time, so that it can be worked on.</summary>
/// <param name="path">The folder.</param>
internal sealed class UiFolder(string path)
{
    /// <summary>What takes the place of the version: files are not kept by browsers.</summary>
    private const string Version = "folder";

    private readonly string _root = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)) + Path.DirectorySeparatorChar;

    /// <summary>Reads a file.</summary>
    /// <param name="address">As sent.</param>
    /// <returns>Null when there is none of that name, or when it is not in the folder.</returns>
    public (string Name, byte[] Content)? Read(string address)
    {
        string name = Uri.UnescapeDataString(WithoutVersion(address));
        if (name.Length == 0 || name.Contains('\0', StringComparison.Ordinal)) return null;
        string file = Path.GetFullPath(Path.Combine(_root, name));
        return file.StartsWith(_root, StringComparison.Ordinal) && File.Exists(file) ? (name, File.ReadAllBytes(file)) : null;
    }

    /// <summary>The page for all other addresses; null when the folder has none.</summary>
    public string? ReadPage()
    {
        string file = _root + UiPage.FileName;
        return File.Exists(file) ? UiPage.Prepare(File.ReadAllText(file, Encoding.UTF8), Version) : null;
    }

    private static string WithoutVersion(string address) =>
        address.StartsWith('~') ? address[(address.IndexOf('/', StringComparison.Ordinal) + 1)..] : address;
}
