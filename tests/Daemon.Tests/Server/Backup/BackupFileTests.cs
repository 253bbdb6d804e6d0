using Consul.Fast.Daemon.Server.Backup;

namespace Consul.Fast.Daemon.Tests.Server.Backup;

/// <summary>Tests the retention of scheduled snapshots.</summary>
public sealed class BackupFileTests
{
    private static readonly DateTime s_now = new(2026, 12, 24, 20, 0, 0, DateTimeKind.Utc);

    [Theory]
    [InlineData(0, 0, "")]
    [InlineData(3, 0, "d")]
    [InlineData(1, 0, "bcd")]
    [InlineData(0, 5, "cd")]
    [InlineData(2, 5, "cd")]
    [InlineData(0, 1, "bcd")] // the newest snapshot is always retained
    public void Expired_and_excess_snapshots_are_pruned(int retain, int hours, string removed)
    {
        (string, DateTime)[] files = [("a", s_now.AddHours(-2)), ("b", s_now.AddHours(-4)), ("c", s_now.AddHours(-6)), ("d", s_now.AddHours(-8))];
        Assert.Equal(removed, string.Concat(BackupFiles.Outdated(files, retain, TimeSpan.FromHours(hours), s_now, s_now)));
    }

    [Fact]
    public void Snapshots_from_the_future_do_not_displace_new_ones()
    {
        (string, DateTime)[] files = [("y", s_now.AddDays(9)), ("x", s_now.AddDays(8)), ("b", s_now), ("a", s_now.AddHours(-1))];
        Assert.Equal(["x", "a"], BackupFiles.Outdated(files, retain: 1, TimeSpan.Zero, s_now, s_now));
    }

    [Fact]
    public void Only_files_of_the_same_server_are_listed()
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("consul-fast-backups-");
        try
        {
            var files = new BackupFiles(folder.FullName, "s-1");
            Assert.EndsWith("s-1-20261224T200000Z.snap", files.PathAt(s_now), StringComparison.Ordinal);
            foreach (string name in (string[])["s-1-20261224T200000Z.snap", "s-1-20261223T200000Z.snap", "s-10-20261224T200000Z.snap", "s-1-mine.snap", "s-1-20261224T200000Z.txt"])
                File.WriteAllText(Path.Combine(folder.FullName, name), "");
            Assert.Equal([s_now, s_now.AddDays(-1)], files.List().Select(static each => each.Time));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
