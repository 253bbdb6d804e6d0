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
/// of reporting it as damaged, and the salt for the log's checksums, e.g. <c>2 1f3c07aa</c>. The format never falls.
/// </summary>
/// <remarks>
/// Up to format 6, the state level follows from the format. A directory can have format 7 at any level, so from that format the level is a
/// third field, e.g. <c>7 1f3c07aa 0</c>.
/// </remarks>
public static class FormatVersion
{
    /// <summary>The newest format that this binary reads.</summary>
    public const int Supported = LevelZero + StateFeature.SupportedLevel;

    /// <summary>The lowest format for state level 0. Each level adds one.</summary>
    private const int LevelZero = 2;

    /// <summary>The first format whose snapshots may be FASTER logs.</summary>
    private const int FasterSnapshots = 7;

    /// <summary>The format that predates salted checksums; its salt is 0.</summary>
    private const int Unsalted = 1;

    public const string FileName = "version";

    /// <summary>The level and the format are raised on different threads.</summary>
    private static readonly Lock s_gate = new();

    /// <summary>Checks the format of the log and snapshot directory, creating the directory and its version file if they are new.</summary>
    /// <returns>The salt of the log's checksums.</returns>
    /// <exception cref="DataFormatException">The directory was written by a newer version, or its version file is unreadable.</exception>
    public static uint Check(string directory)
    {
        PlatformFiles.CreateDirectory(directory, PlatformFiles.PrivateDirectory);
        if (File.Exists(Path.Combine(directory, FileName))) return Read(directory).Salt;
        var log = Path.Combine(directory, FasterRaftLog.DirectoryName);
        if (Directory.Exists(log) && Directory.EnumerateFiles(log).Any())
            throw new DataFormatException($"data directory {directory} holds a log but no {FileName} file");
        var salt = BitConverter.ToUInt32(RandomNumberGenerator.GetBytes(sizeof(uint)));
        Write(directory, new Content(FasterSnapshots, salt, Level: 0));
        return salt;
    }

    /// <summary>Returns the highest state level that was applied from a directory that has passed <see cref="Check"/>.</summary>
    public static int ReadLevel(string directory) => Read(directory).Level;

    /// <summary>Durably records a higher state level, so that a binary that cannot apply it rejects the directory.</summary>
    public static void WriteLevel(string directory, int level)
    {
        lock (s_gate)
        {
            var current = Read(directory);
            Write(directory, current with { Format = Math.Max(current.Format, LevelZero + level), Level = level });
        }
    }

    /// <summary>Durably raises an older directory to the first format with FASTER snapshots. The level stays.</summary>
    internal static void RaiseForSnapshot(string directory)
    {
        lock (s_gate)
        {
            // A server whose directory was deleted must still save its state.
            if (!File.Exists(Path.Combine(directory, FileName))) return;
            if (Read(directory) is { Format: < FasterSnapshots } current) Write(directory, current with { Format = FasterSnapshots });
        }
    }

    private static Content Read(string directory)
    {
        var path = Path.Combine(directory, FileName);
        var text = File.ReadAllText(path).Trim();
        var parts = text.Split(' ');
        if (!int.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var format) || format == 0)
            throw new DataFormatException($"{path} is not a format version: \"{text}\"");
        if (format > Supported)
            throw new DataFormatException(
                $"data directory was written by a newer version (format {format}, this binary supports {Supported})");
        if (format == Unsalted && parts.Length == 1) return new Content(format, Salt: 0, Level: 0);
        if (format == Unsalted || parts.Length < 2 || (format < FasterSnapshots && parts.Length > 2)
            || !uint.TryParse(parts[1], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var salt))
            throw new DataFormatException($"{path} does not contain the salt for format {format}: \"{text}\"");
        if (format < FasterSnapshots) return new Content(format, salt, format - LevelZero);
        if (parts.Length != 3 || !int.TryParse(parts[2], NumberStyles.None, CultureInfo.InvariantCulture, out var level)
            || level > format - LevelZero)
            throw new DataFormatException($"{path} does not contain the state level for format {format}: \"{text}\"");
        return new Content(format, salt, level);
    }

    private static void Write(string directory, Content content)
    {
        var text = string.Create(CultureInfo.InvariantCulture, $"{content.Format} {content.Salt:x8}");
        if (content.Format >= FasterSnapshots) text += string.Create(CultureInfo.InvariantCulture, $" {content.Level}");
        var path = Path.Combine(directory, FileName);
        var temporary = path + ".tmp";
        using (var file = new FileStream(temporary, FileMode.Create, FileAccess.Write))
        {
            DataOwner.Apply(temporary);
            file.Write(Encoding.ASCII.GetBytes(text + "\n"));
            DiskSync.SyncFile(file);
        }
        DiskSync.SyncParentDirectory(directory);
        File.Move(temporary, path, overwrite: true);
        DiskSync.SyncDirectory(directory);
    }

    private readonly record struct Content(int Format, uint Salt, int Level);
}
