using System.Runtime.InteropServices;
using Consul.Fast.Net.Platform.Linux;
using Consul.Fast.Net.Platform.Portable;

namespace Consul.Fast.Net.Platform;

/// <summary>
/// The entry point of the platform layer, which holds all code that depends on the operating system. The Linux implementation calls glibc
/// and reads <c>/proc</c>. The portable implementation uses only .NET's APIs.
/// </summary>
public static class CurrentPlatform
{
    /// <summary>The environment variable that selects the implementation.</summary>
    public const string Variable = "CONSUL_FAST_PLATFORM";

    private const string LinuxName = "linux";
    private const string PortableName = "portable";

    /// <summary>The operating systems on which servers are tested for production.</summary>
    private static readonly string[] s_testedSystems = [LinuxName];

    public static bool IsPortable { get; } = !SupportsLinuxCalls || Environment.GetEnvironmentVariable(Variable) == PortableName;

    public static IFileCalls Files { get; } = IsPortable ? new PortableFileCalls() : new LinuxFileCalls();

    public static IProcessCalls Processes { get; } = IsPortable ? new PortableProcessCalls() : new LinuxProcessCalls();

    public static IHostInfo Host { get; } = IsPortable ? new PortableHostInfo() : new LinuxHostInfo();

    /// <summary>The operating system, named as Go names it.</summary>
    public static string SystemName =>
        OperatingSystem.IsLinux() ? LinuxName
        : OperatingSystem.IsWindows() ? "windows"
        : OperatingSystem.IsMacOS() ? "darwin"
        : OperatingSystem.IsFreeBSD() ? "freebsd" : "unknown";

    public static bool IsTestedForServers => s_testedSystems.Contains(SystemName);

    /// <summary>The usual socket paths of syslog daemons. Empty if the operating system has no syslog.</summary>
    public static IReadOnlyList<string> SyslogPaths => OperatingSystem.IsWindows() ? [] : ["/dev/log", "/var/run/syslog", "/var/run/log"];

    internal static ISocketCalls Sockets { get; } = IsPortable ? new PortableSocketCalls() : new LinuxSocketCalls();

    /// <summary>The Linux implementation assumes glibc, and the constants and structures of x64 and arm64.</summary>
    private static bool SupportsLinuxCalls =>
        OperatingSystem.IsLinux()
        && RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.Arm64
        && !RuntimeInformation.RuntimeIdentifier.Contains("musl", StringComparison.Ordinal);

    /// <summary>Returns an error message if <see cref="Variable"/> has an invalid value, otherwise null.</summary>
    public static string? CheckSelection(string? value) => value switch
    {
        null or "" or PortableName => null,
        LinuxName => SupportsLinuxCalls ? null : $"{Variable}: \"{LinuxName}\" requires Linux with glibc on x64 or arm64",
        _ => $"{Variable}: unknown platform \"{value}\": use \"{LinuxName}\" or \"{PortableName}\"",
    };
}
