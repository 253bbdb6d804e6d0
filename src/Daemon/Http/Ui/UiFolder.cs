using System.Text;

namespace Consul.Fast.Daemon.Http.Ui;

/// <summary>
/// A directory that the operator serves instead of the built-in web UI. Files are reread on every request, so edits take effect
/// immediately.
/// </summary>
/// <param name="path">The path of the directory.</param>
internal sealed class UiFolder(string path)
{
    /// <summary>A placeholder for the version hash. Browsers do not cache these files.</summary>
    private const string Version = "folder";

    private readonly string _root = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)) + Path.DirectorySeparatorChar;

    /// <summary>Reads a file.</summary>
    /// <param name="address">The raw path from the request.</param>
    /// <returns>Null if the file is missing or outside the directory.</returns>
    public (string Name, byte[] Content)? Read(string address)
    {
        string name = Uri.UnescapeDataString(WithoutVersion(address));
        if (name.Length == 0 || name.Contains('\0', StringComparison.Ordinal)) return null;
        string file = Path.GetFullPath(Path.Combine(_root, name));
        return file.StartsWith(_root, StringComparison.Ordinal) && File.Exists(file) ? (name, File.ReadAllBytes(file)) : null;
    }

    /// <summary>Reads the HTML page that is served for all other paths. Returns null if the directory has none.</summary>
    public string? ReadPage()
    {
        string file = _root + UiPage.FileName;
        return File.Exists(file) ? UiPage.Prepare(File.ReadAllText(file, Encoding.UTF8), Version) : null;
    }

    private static string WithoutVersion(string address) =>
        address.StartsWith('~') ? address[(address.IndexOf('/', StringComparison.Ordinal) + 1)..] : address;
}
