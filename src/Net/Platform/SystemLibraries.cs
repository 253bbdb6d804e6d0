using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Consul.Fast.Net.Platform.Linux;

namespace Consul.Fast.Net.Platform;

/// <summary>libc and OpenSSL on Linux. The static binary contains them, and other builds load the host's.</summary>
public static class SystemLibraries
{
    [SupportedOSPlatformGuard("linux")]
    internal static bool IsStatic { get; } = OperatingSystem.IsLinux() && StaticLinking.IsActive();

    /// <summary>Adapts the libraries to the host. Call once, before the process starts a thread or resolves a name or user.</summary>
    public static void Initialize()
    {
        // Without "multi on" in /etc/host.conf, glibc returns only the first address that /etc/hosts has for a name.
        if (OperatingSystem.IsLinux()) NativeEnvironment.Override("RESOLV_MULTI", "on");
        if (!IsStatic) return;
        StaticLinking.DisablePlugins();
        SystemTrustStore.UseHostPaths();
    }

    /// <summary>Returns the versions that the static binary contains, or null in other builds.</summary>
    public static (string OpenSsl, string Glibc)? GetLinkedVersions() => IsStatic ? StaticLinking.GetVersions() : null;

    /// <summary>
    /// Returns an error message if OpenSSL is required but absent, otherwise null. The runtime would abort the process at the first hash or
    /// certificate.
    /// </summary>
    public static string? CheckOpenSsl() => !OperatingSystem.IsLinux() || IsStatic || CanLoad("libssl.so.3") || CanLoad("libssl.so.1.1")
        ? null : "OpenSSL is not installed: cannot load libssl.so.3. Install the libssl3 or openssl-libs package";

    private static bool CanLoad(string library)
    {
        if (!NativeLibrary.TryLoad(library, out nint handle)) return false;
        NativeLibrary.Free(handle);
        return true;
    }
}
