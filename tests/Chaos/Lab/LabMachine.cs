using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Chaos.Tests.Lab;

/// <summary>Checks whether this machine allows creating the lab's networks and disks.</summary>
internal static class LabMachine
{
    private const string RequireVariable = "CONSUL_FAST_REQUIRE_PEERS";
    private static readonly string[] s_programs = ["ip", "nsenter", "mount", "umount", "mkfs.ext4", "fsfreeze"];

    /// <summary>The reason to skip the tests, or null if they run. Required tests always run, even if only to fail.</summary>
    public static string? SkipReason => Environment.GetEnvironmentVariable(RequireVariable) == "1" ? null : Missing;

    /// <summary>Describes a missing prerequisite; null if there is none.</summary>
    public static string? Missing { get; } = FindMissing();

    /// <summary>
    /// True when the tests run against the real Consul binary, to verify that they expect nothing that Consul does not do.
    /// </summary>
    public static bool TestsReference => Path.GetFileName(ProgramFile.FullPath) == "consul";

    /// <exception cref="InvalidOperationException">A prerequisite is missing, and skipping the tests is not allowed.</exception>
    public static void Require()
    {
        if (Missing is { } missing) throw new InvalidOperationException($"{missing}: servers under faults were NOT tested.");
    }

    private static string? FindMissing()
    {
        if (Environment.UserName != "root") return "Network namespaces and disks need root";
        string[] absent = [.. s_programs.Where(program => !Exists(program))];
        if (absent.Length > 0) return $"Programs are missing: {string.Join(", ", absent)}";
        return File.Exists("/dev/loop-control") ? SyncFaults.Missing : "There are no loop devices";
    }

    private static bool Exists(string program) => Tool.Folders.Any(folder => File.Exists(Path.Combine(folder, program)));
}
