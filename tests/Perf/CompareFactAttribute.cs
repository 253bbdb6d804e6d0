using System.Runtime.CompilerServices;

namespace Consul.Fast.Perf.Tests;

/// <summary>A test that runs <c>perf/compare</c>. Skipped without its prerequisites, unless <c>CONSUL_FAST_REQUIRE_PEERS=1</c>.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class CompareFactAttribute : FactAttribute
{
    public CompareFactAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line)
    {
        if (Environment.GetEnvironmentVariable("CONSUL_FAST_REQUIRE_PEERS") == "1") return;
        if (!OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess) Skip = "A network namespace needs root on Linux";
        else if (!File.Exists("/usr/bin/python3")) Skip = "python3 is not installed";
        else if (Environment.GetEnvironmentVariable("CONSUL_FAST_BINARY") is not { Length: > 0 }) Skip = "CONSUL_FAST_BINARY is not set";
    }
}
