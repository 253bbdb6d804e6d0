using Consul.Fast.Net.Platform.Linux;

namespace Consul.Fast.Daemon.Tests.Telemetry;

/// <summary>Reads copies of the kernel's files.</summary>
public sealed class CpuContentionTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("cpu-").FullName;

    [Fact]
    public void Lowest_quota_among_the_ancestors_is_found()
    {
        Write("cgroup", "0::/pods/pod/server\n");
        Write("pods/cpu.max", "800000 100000\n");
        Write("pods/pod/cpu.max", "25000 50000\n");
        Write("pods/pod/cpu.stat", "usage_usec 5\nnr_periods 90\nnr_throttled 40\nthrottled_usec 7\n");
        Write("pods/pod/server/cpu.max", "max 100000\n");
        Assert.Equal(new CpuQuota(0.5, TimeSpan.FromSeconds(2)), ReadQuota());
    }

    [Theory]
    [InlineData("20000\n", 0.2, 3)]
    [InlineData("-1\n", 0, 0)]
    [InlineData("", 0, 0)]
    public void Container_of_version_1_has_its_group_at_the_root(string quota, double cores, int seconds)
    {
        Write("cgroup", "4:cpuset:/other\n3:cpu,cpuacct:/docker/abc\n0::/\n");
        Write("cpu/cpu.cfs_quota_us", quota);
        Write("cpu/cpu.cfs_period_us", "100000\n");
        Write("cpu/cpu.stat", "nr_periods 90\nnr_throttled 30\n");
        Assert.Equal(new CpuQuota(cores, TimeSpan.FromSeconds(seconds)), ReadQuota());
    }

    [Fact]
    public void Missing_files_mean_no_contention()
    {
        Assert.Equal(default, ReadQuota());
        Assert.Equal(default, new ThreadWaits(Path.Combine(_root, "missing")).Read());
    }

    [Fact]
    public void Waits_of_a_thread_that_has_exited_stay_in_the_total()
    {
        var waits = new ThreadWaits(_root);
        Write("1/schedstat", "9 1000000000 10\n");
        Write("2/schedstat", "9 2000000000 20\n");
        Assert.Equal((TimeSpan.FromSeconds(3), 30L, TimeSpan.Zero), waits.Read());
        Directory.Delete(Path.Combine(_root, "2"), recursive: true);
        Write("1/schedstat", "9 2000000000 15\n");
        Assert.Equal((TimeSpan.FromSeconds(4), 35L, TimeSpan.Zero), waits.Read());
    }

    [Fact]
    public void Busiest_thread_is_the_one_that_ran_longest_since_the_previous_reading()
    {
        var waits = new ThreadWaits(_root);
        Write("1/schedstat", "9000000000 0 1\n");
        Write("2/schedstat", "1000000000 0 1\n");
        TimeSpan before = waits.Read().Busiest;
        Write("1/schedstat", "10000000000 0 2\n");
        Write("2/schedstat", "4000000000 0 2\n");
        Write("3/schedstat", "2000000000 0 1\n");
        Assert.Equal(TimeSpan.FromSeconds(3), waits.Read().Busiest - before);
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    private CpuQuota ReadQuota() => CpuQuota.Read(Path.Combine(_root, "cgroup"), _root);

    private void Write(string name, string text)
    {
        string path = Path.Combine(_root, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }
}
