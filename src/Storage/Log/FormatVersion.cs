using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Net;
using Consul.Fast.Net.Platform;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Log;

/// <summary>The data was written in a format that this binary does not know.</summary>
public sealed class DataFormatException(string message) : IOException(message);

/// <summary>
/// The <c>version</c> file next to the log and snapshots. It holds the format version, so that an older binary rejects newer data instead
/// of reporting it as damaged, and the salt for the log's checksums, e.g. <c>2 1f3c07aa</c>.
/// </summary>
public static class FormatVersion
{
    /// <summary>The newest format that this binary reads.</summary>
    public const int Supported = LevelZero + StateFeature.SupportedLevel;

    /// <summary>The format of a new directory. Each state level adds one, and changes nothing else in the files.</summary>
    private const int LevelZero = 2;

    /// <summary>The format that predates salted checksums; its salt is 0.</summary>
    private const int Unsalted = 1;

    public const string FileName = "version";

    /// <summary>Checks the format of the log and snapshot directory, creating the directory and its version file if they are new.</summary>
    /// <returns>The salt of the log's checksums.</returns>
    /// <exception cref="DataFormatException">The directory was written by a newer version, or its version file is unreadable.</exception>
    public static uint Check(string directory)
    {
        PlatformFiles.CreateDirectory(directory, PlatformFiles.PrivateDirectory);
        var path = Path.Combine(directory, FileName);
        if (File.Exists(path)) return Read(path).Salt;
        var log = Path.Combine(directory, FasterRaftLog.DirectoryName);
        if (Directory.Exists(log) && Directory.EnumerateFiles(log).Any())
            throw new DataFormatException($"data directory {directory} holds a log but no {FileName} file");
        var salt = BitConverter.ToUInt32(RandomNumberGenerator.GetBytes(sizeof(uint)));
        Write(directory, LevelZero, salt);
        return salt;
    }

    /// <summary>Returns the highest state level that was applied from a directory that has passed <see cref="Check"/>.</summary>
    public static int ReadLevel(string directory) => Math.Max(0, Read(Path.Combine(directory, FileName)).Format - LevelZero);

    /// <summary>Durably records a state level, so that a binary that cannot apply it rejects the directory.</summary>
    public static void WriteLevel(string directory, int level) =>
        Write(directory, LevelZero + level, Read(Path.Combine(directory, FileName)).Salt);

    private static (int Format, uint Salt) Read(string path)
    {
        var text = File.ReadAllText(path).Trim();
        var parts = text.Split(' ');
        if (!int.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var format) || format == 0)
            throw new DataFormatException($"{path} is not a format version: \"{text}\"");
        if (format > Supported)
            throw new DataFormatException(
                $"data directory was written by a newer version (format {format}, this binary supports {Supported})");
        if (format == Unsalted && parts.Length == 1) return (format, 0);
        if (format == Unsalted || parts.Length != 2
            || !uint.TryParse(parts[1], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var salt))
            throw new DataFormatException($"{path} does not contain the salt for format {format}: \"{text}\"");
        return (format, salt);
    }

    private static void Write(string directory, int format, uint salt)
    {
        var path = Path.Combine(directory, FileName);
        var temporary = path + ".tmp";
        using (var file = new FileStream(temporary, FileMode.Create, FileAccess.Write))
        {
            file.Write(Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{format} {salt:x8}\n")));
            DiskSync.SyncFile(file);
        }
        DiskSync.SyncParentDirectory(directory);
        File.Move(temporary, path, overwrite: true);
        DiskSync.SyncDirectory(directory);
    }
}
