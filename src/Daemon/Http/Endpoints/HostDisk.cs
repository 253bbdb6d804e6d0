using System.Runtime.InteropServices;
using System.Text.Json;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Reports file system usage.</summary>
internal static partial class HostDisk
{
    private const string Root = "/";

    /// <summary>The size of <c>struct statvfs</c> in words on 64-bit systems, with room to spare.</summary>
    private const int AnswerWords = 32;

    // The word offsets of the inode counts in <c>struct statvfs</c>.
    private const int Files = 5;
    private const int FilesFree = 6;

    public static Action<Utf8JsonWriter> Read()
    {
        Usage usage = Measure(Root);
        string format = new DriveInfo(Root).DriveFormat;
        return writer =>
        {
            writer.WriteStartObject();
            writer.WriteString("path", Root);
            writer.WriteString("fstype", format is "ext2" or "ext3" or "ext4" ? "ext2/ext3" : format);
            writer.WriteNumber("total", usage.Total);
            writer.WriteNumber("free", usage.Free);
            writer.WriteNumber("used", usage.Used);
            writer.WriteNumber("usedPercent", usage.UsedPercent);
            writer.WriteNumber("inodesTotal", usage.Inodes);
            writer.WriteNumber("inodesUsed", usage.Inodes - usage.FreeInodes);
            writer.WriteNumber("inodesFree", usage.FreeInodes);
            writer.WriteNumber("inodesUsedPercent", usage.InodesUsedPercent);
            writer.WriteEndObject();
        };
    }

    /// <summary>Measures the file system that contains a path.</summary>
    /// <exception cref="IOException">The file system cannot be queried.</exception>
    public static Usage Measure(string path)
    {
        var drive = new DriveInfo(path);
        ulong[] answer = new ulong[AnswerWords];
        if (GetStatistics(path, answer) != 0) throw new IOException($"statvfs {path} failed");
        return new Usage(
            drive.TotalSize, drive.AvailableFreeSpace, drive.TotalSize - drive.TotalFreeSpace, answer[Files], answer[FilesFree]);
    }

    private static double Percent(double part, double whole) => whole == 0 ? 0 : 100 * part / whole;

    [LibraryImport("libc", EntryPoint = "statvfs", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int GetStatistics(string path, [Out] ulong[] answer);

    /// <param name="Free">The bytes available to unprivileged processes.</param>
    internal readonly record struct Usage(long Total, long Free, long Used, ulong Inodes, ulong FreeInodes)
    {
        public double UsedPercent => Percent(Used, Used + Free);

        public double InodesUsedPercent => Percent(Inodes - FreeInodes, Inodes);
    }
}
