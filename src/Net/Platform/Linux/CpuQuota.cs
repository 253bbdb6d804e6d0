using System.Text;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>The CPU quota of a control group, in version 1 or 2.</summary>
/// <param name="Cores">0 if there is no quota.</param>
/// <param name="Throttled">The total length of the periods in which the quota ran out.</param>
internal readonly record struct CpuQuota(double Cores, TimeSpan Throttled)
{
    /// <summary>Returns the lowest quota of a process's group and its ancestors. A container sees its own group at the root.</summary>
    /// <param name="membership">The path of the process's <c>cgroup</c> file.</param>
    /// <param name="root">The mount point of the control groups.</param>
    public static CpuQuota Read(string membership, string root)
    {
        string[][] groups = [.. Encoding.UTF8.GetString(KernelFile.Read(membership, stackalloc byte[4096]))
            .Split('\n').Select(static line => line.Split(':', 3)).Where(static fields => fields.Length == 3)];
        string[]? legacy = Array.Find(groups, static fields => fields[1].Split(',').Contains("cpu"));
        string? group = (legacy ?? Array.Find(groups, static fields => fields[1].Length == 0))?[2];
        CpuQuota lowest = default;
        for (; group is not null; group = Path.GetDirectoryName(group))
        {
            CpuQuota quota = legacy is null ? ReadGroup(root + group) : ReadLegacyGroup($"{root}/cpu{group}");
            if (quota.Cores > 0 && (lowest.Cores == 0 || quota.Cores < lowest.Cores)) lowest = quota;
        }

        return lowest;
    }

    private static CpuQuota ReadGroup(string folder)
    {
        ReadOnlySpan<byte> max = KernelFile.Read(folder + "/cpu.max", stackalloc byte[64]);
        return Create(folder, KernelFile.GetNumber(max, 0), KernelFile.GetNumber(max, 1));
    }

    private static CpuQuota ReadLegacyGroup(string folder)
    {
        Span<byte> buffer = stackalloc byte[64];
        long quota = KernelFile.GetNumber(KernelFile.Read(folder + "/cpu.cfs_quota_us", buffer), 0);
        return Create(folder, quota, KernelFile.GetNumber(KernelFile.Read(folder + "/cpu.cfs_period_us", buffer), 0));
    }

    private static CpuQuota Create(string folder, long quotaMicroseconds, long periodMicroseconds)
    {
        if (quotaMicroseconds <= 0 || periodMicroseconds <= 0) return default;
        ReadOnlySpan<byte> statistics = KernelFile.Read(folder + "/cpu.stat", stackalloc byte[1024]);
        long periods = statistics.IndexOf("nr_throttled "u8) is >= 0 and var row ? KernelFile.GetNumber(statistics[row..], 1) : 0;
        return new CpuQuota(quotaMicroseconds / (double)periodMicroseconds, TimeSpan.FromMicroseconds(periods * periodMicroseconds));
    }
}
