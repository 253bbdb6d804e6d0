using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Chaos.Tests.Lab;

/// <summary>Checks that a lab leaks no processes, disks or networks.</summary>
internal static class Remains
{
    /// <summary>Asserts that nothing is left. Polls for the network devices, because the kernel removes them asynchronously.</summary>
    public static async Task None(string lab)
    {
        string links = "";
        await Until.True(
            () => Tool.TryRun(out links, "ip", "-o", "link", "show") && !links.Contains(lab, StringComparison.Ordinal), "the network goes");
        Tool.TryRun(out string namespaces, "ip", "netns", "list");
        Assert.DoesNotContain(lab, namespaces, StringComparison.Ordinal);
        Assert.DoesNotContain(lab, File.ReadAllText("/proc/self/mounts"), StringComparison.Ordinal);
        Assert.DoesNotContain(Directory.GetDirectories("/proc").Select(CommandLine), line => line.Contains(lab, StringComparison.Ordinal));
    }

    private static string CommandLine(string process)
    {
        try
        {
            return File.ReadAllText(Path.Combine(process, "cmdline"));
        }
        catch (IOException)
        {
            return "";
        }
    }
}
