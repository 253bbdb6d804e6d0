using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Files;

/// <summary>A script written to a temporary file while it runs, so that its shebang line can select the interpreter.</summary>
internal sealed class TemporaryScript : IDisposable
{
    private const UnixFileMode Mode =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute | UnixFileMode.GroupRead | UnixFileMode.GroupExecute;

    private TemporaryScript(string path) => Path = path;

    public string Path { get; }

    /// <exception cref="IOException">The file cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">Access to the file or its directory is denied.</exception>
    public static TemporaryScript Create(string prefix, ReadOnlySpan<byte> content)
    {
        string path = System.IO.Path.Combine(System.IO.Path.GetTempPath(), $"{prefix}{Guid.NewGuid():N}{PlatformShell.ScriptExtension}");
        var script = new TemporaryScript(path);
        try
        {
            // Create the file exclusively, so that another user with write access to the directory cannot substitute a different file.
            var options = new FileStreamOptions
            {
                Mode = FileMode.CreateNew,
                Access = FileAccess.Write,
                BufferSize = 0,
            }.WithMode(Mode);
            using var stream = new FileStream(path, options);
            stream.Write(content);
            return script;
        }
        catch (IOException)
        {
            script.Dispose();
            throw;
        }
    }

    public void Dispose() => File.Delete(Path);
}
