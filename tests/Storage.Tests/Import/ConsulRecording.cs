using System.Formats.Tar;
using System.IO.Compression;

namespace Consul.Fast.Tests;

/// <summary>The recorded data directories of Consul servers, which the README beside them describes.</summary>
internal static class ConsulRecording
{
    private static string Folder => Path.Combine(Checkout.Root(), "tests", "Storage.Tests", "Vectors", "data-directories");

    /// <summary>Returns the path of Consul's own snapshot of a recording's final state.</summary>
    public static string GetSnapshot(string name) => Path.Combine(Folder, name + ".snap");

    /// <summary>Lists the files of a server's data directory, by relative path.</summary>
    public static IEnumerable<(string Path, byte[] Content)> Read(string name, string server = "s1")
    {
        string prefix = server + "/data/";
        using var archive = new GZipStream(File.OpenRead(Path.Combine(Folder, name + ".tar.gz")), CompressionMode.Decompress);
        using var reader = new TarReader(archive);
        while (reader.GetNextEntry() is { } entry)
        {
            if (entry.DataStream is not { } data || !entry.Name.StartsWith(prefix, StringComparison.Ordinal)) continue;
            byte[] content = new byte[entry.Length];
            data.ReadExactly(content);
            yield return (entry.Name[prefix.Length..], content);
        }
    }

    /// <summary>Writes a server's data directory, without the recorded members, whose ports may now belong to other programs.</summary>
    public static string Extract(string name, string directory, string server = "s1")
    {
        foreach ((string file, byte[] content) in Read(name, server))
        {
            if (file.EndsWith(".snapshot", StringComparison.Ordinal)) continue;
            string path = Path.Combine(directory, file);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllBytes(path, content);
        }

        return directory;
    }
}
