namespace Consul.Fast.Storage.Tests;

/// <summary>A temporary directory for one test, deleted on dispose.</summary>
internal sealed class TemporaryDirectory : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("consul-fast-storage-").FullName;

    public string Sub(string name) => System.IO.Path.Combine(Path, name);

    /// <summary>Copies a directory recursively, capturing the state that a crash would leave.</summary>
    public static void Copy(string from, string to)
    {
        if (Directory.Exists(to)) Directory.Delete(to, recursive: true);
        Directory.CreateDirectory(to);
        foreach (var file in Directory.EnumerateFiles(from)) File.Copy(file, System.IO.Path.Combine(to, System.IO.Path.GetFileName(file)));
        foreach (var inner in Directory.EnumerateDirectories(from)) Copy(inner, System.IO.Path.Combine(to, System.IO.Path.GetFileName(inner)));
    }

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
