using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Consul.Fast.EndToEnd.Tests.Manual;

/// <summary>A test that runs guides. Skipped without root or the guides' programs, unless <c>CONSUL_FAST_REQUIRE_PEERS=1</c>.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class GuideFactAttribute : FactAttribute
{
    private static readonly string[] s_programs = ["ip", "sudo", "curl", "dig", "jq", "openssl", "python3", "dnsmasq", "unbound"];
    private static readonly string[] s_folders = ["/usr/bin", "/usr/sbin"];

    /// <param name="needsConsul">Whether the guide needs Consul 1.10. The gate lacks it, so its absence always skips the test.</param>
    public GuideFactAttribute(bool needsConsul = false, [CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line)
    {
        NeedsConsul = needsConsul;
        if (needsConsul && !HasConsul()) Skip = "CONSUL_FAST_PEER_CONSUL does not name a Consul 1.10 binary";
        else if (Environment.GetEnvironmentVariable("CONSUL_FAST_REQUIRE_PEERS") != "1") Skip = FindMissingPrerequisite();
    }

    public bool NeedsConsul { get; }

    internal static string Consul { get; } = Environment.GetEnvironmentVariable("CONSUL_FAST_PEER_CONSUL") ?? "";

    private static bool HasConsul()
    {
        if (!File.Exists(Consul)) return false;
        using Process version = Process.Start(new ProcessStartInfo(Consul, "version") { RedirectStandardOutput = true })!;
        return version.StandardOutput.ReadToEnd().StartsWith("Consul v1.10.", StringComparison.Ordinal);
    }

    private static string? FindMissingPrerequisite()
    {
        if (!Environment.IsPrivilegedProcess) return "Simulated hosts need root";
        string[] missing = [.. s_programs.Where(static name => !s_folders.Any(folder => File.Exists(Path.Combine(folder, name))))];
        return missing.Length > 0 ? $"Programs are missing: {string.Join(", ", missing)}" : null;
    }
}
