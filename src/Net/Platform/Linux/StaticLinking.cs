using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Security.Cryptography;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>Configures the copies of glibc and OpenSSL that the static binary contains.</summary>
internal static partial class StaticLinking
{
    /// <summary>
    /// Returns whether the executable names no dynamic loader. Both builds link the same object file, so only the process can find out.
    /// </summary>
    public static unsafe bool IsActive()
    {
        const nuint ProgramHeaders = 3, HeaderSize = 4, HeaderCount = 5;
        const uint Interpreter = 3;
        nuint first = GetAuxiliaryValue(ProgramHeaders), size = GetAuxiliaryValue(HeaderSize), count = GetAuxiliaryValue(HeaderCount);
        for (nuint i = 0; i < count; i++)
        {
            // An ELF program header starts with its type.
            if (*(uint*)(first + (i * size)) == Interpreter) return false;
        }

        return true;
    }

    /// <summary>Prevents both libraries from loading the host's plugins, which need the host's glibc and would crash the process.</summary>
    public static void DisablePlugins()
    {
        SetSources("hosts", "files dns");
        foreach (string database in (string[])["passwd", "group", "initgroups", "services"]) SetSources(database, "files");
        NativeEnvironment.Override("OPENSSL_CONF", "/dev/null");
        // For some old ciphers, .NET tries to load the legacy provider even without a configuration.
        NativeEnvironment.Override("OPENSSL_MODULES", "/dev/null");
    }

    [SupportedOSPlatform("linux")]
    public static (string OpenSsl, string Glibc) GetVersions()
    {
        // OpenSSL 3 encodes its major, minor and patch numbers as 0xMNN00PP0.
        long number = SafeEvpPKeyHandle.OpenSslVersion;
        return ($"{number >> 28}.{(number >> 20) & 0xff}.{(number >> 4) & 0xff}", Marshal.PtrToStringUTF8(GetGlibcVersion())!);
    }

    /// <summary>Replaces a line of <c>nsswitch.conf</c>.</summary>
    private static void SetSources(string database, string sources)
    {
        if (ConfigureLookup(database, sources) != 0) throw new IOException($"cannot set the NSS sources of {database} to \"{sources}\"");
    }

    [LibraryImport("libc", EntryPoint = "getauxval")]
    private static partial nuint GetAuxiliaryValue(nuint type);

    [LibraryImport("libc", EntryPoint = "gnu_get_libc_version")]
    private static partial nint GetGlibcVersion();

    [LibraryImport("libc", EntryPoint = "__nss_configure_lookup", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int ConfigureLookup(string database, string sources);
}
