using System.Formats.Tar;
using System.IO.Compression;
using Consul.Fast.Net;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Cli.Debug;

/// <summary>Archives the directory of a debug capture.</summary>
internal static class DebugArchive
{
    public const string Extension = ".tar.gz";

    /// <summary>Replaces the directory with an archive next to it. On failure, the directory is left in place.</summary>
    /// <exception cref="IOException">The archive cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">Permission to write the archive was denied.</exception>
    public static async Task ReplaceFolderAsync(string folder)
    {
        string archive = folder + Extension;
        string temporary = $"{archive}{Random.Shared.Next(100_000_000, 1_000_000_000)}";
        // The content is confidential.
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
        }.WithMode(PlatformFiles.PrivateFile);
        try
        {
            await using (var file = new FileStream(temporary, options))
            {
                await using (var packed = new GZipStream(file, CompressionLevel.Optimal, leaveOpen: true))
                await using (var writer = new TarWriter(packed, TarEntryFormat.Gnu, leaveOpen: true))
                {
                    await AddAsync(writer, folder, Path.GetFileName(folder));
                }

                DiskSync.SyncFile(file);
            }

            File.Move(temporary, archive, overwrite: true);
            DiskSync.SyncParentDirectory(archive);
        }
        finally
        {
            File.Delete(temporary);
        }

        Directory.Delete(folder, recursive: true);
    }

    private static async Task AddAsync(TarWriter writer, string path, string name)
    {
        await writer.WriteEntryAsync(path, name);
        if (!Directory.Exists(path)) return;
        foreach (string child in Directory.GetFileSystemEntries(path).Order(StringComparer.Ordinal))
        {
            await AddAsync(writer, child, $"{name}/{Path.GetFileName(child)}");
        }
    }
}
