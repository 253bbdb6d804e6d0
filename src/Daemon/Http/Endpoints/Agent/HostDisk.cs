using System.Text.Json;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Reports file system usage.</summary>
internal static class HostDisk
{
    public static Action<Utf8JsonWriter> Read()
    {
        string root = PlatformFiles.SystemRoot;
        Usage usage = Measure(root);
        string format = PlatformFiles.GetDrive(root).DriveFormat;
        return writer =>
        {
            writer.WriteStartObject();
            writer.WriteString("path", root);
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
        DriveInfo drive = PlatformFiles.GetDrive(path);
        long total = drive.TotalSize;
        (ulong inodes, ulong freeInodes) = CurrentPlatform.Host.CountInodes(path);
        return new Usage(total, drive.AvailableFreeSpace, total - drive.TotalFreeSpace, inodes, freeInodes);
    }

    private static double Percent(double part, double whole) => whole == 0 ? 0 : 100 * part / whole;

    /// <param name="Free">The bytes available to unprivileged processes.</param>
    internal readonly record struct Usage(long Total, long Free, long Used, ulong Inodes, ulong FreeInodes)
    {
        public double UsedPercent => Percent(Used, Used + Free);

        public double InodesUsedPercent => Percent(Inodes - FreeInodes, Inodes);
    }
}
