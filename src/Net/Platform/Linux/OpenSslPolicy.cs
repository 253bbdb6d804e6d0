using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Security.Cryptography;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>Inspects the <c>system_default</c> section of OpenSSL's configuration, where a host sets its cryptographic policy.</summary>
[SupportedOSPlatform("linux")]
internal static unsafe class OpenSslPolicy
{
    private const long Version3 = 0x30000000;

    /// <summary>Returns whether the host selects cipher suites, or cannot be shown not to. The static binary ignores the host.</summary>
    public static bool MaySelectCipherSuites()
    {
        if (SystemLibraries.GetLinkedVersions() is not null) return false;
        // Reading the version also makes .NET initialize the library, with its own options.
        if (SafeEvpPKeyHandle.OpenSslVersion < Version3 || !NativeLibrary.TryLoad(OpenSslBuffers.Library, out nint library)) return true;
        var getMethod = (delegate* unmanaged<nint>)NativeLibrary.GetExport(library, "TLS_client_method");
        var create = (delegate* unmanaged<nint, nint>)NativeLibrary.GetExport(library, "SSL_CTX_new");
        var free = (delegate* unmanaged<nint, void>)NativeLibrary.GetExport(library, "SSL_CTX_free");
        var clearErrors = (delegate* unmanaged<void>)NativeLibrary.GetExport(library, "ERR_clear_error");
        nint context = create(getMethod());
        // No policy has these lists, so applying one with its own list for either version of TLS changes them.
        bool isMarked = context != 0 && Call(library, "SSL_CTX_set_ciphersuites", context, "\0"u8) == 1
            && Call(library, "SSL_CTX_set_cipher_list", context, "aNULL\0"u8) == 1;
        nint[] before = isMarked ? ListSuites(library, context) : [];
        // The call fails if there is no such section, which leaves the list as it is.
        if (isMarked) _ = Call(library, "SSL_CTX_config", context, "system_default\0"u8);
        bool maySelect = !isMarked || !before.AsSpan().SequenceEqual(ListSuites(library, context));
        free(context);
        clearErrors();
        return maySelect;
    }

    private static int Call(nint library, string function, nint context, ReadOnlySpan<byte> text)
    {
        fixed (byte* argument = text)
        {
            return ((delegate* unmanaged<nint, byte*, int>)NativeLibrary.GetExport(library, function))(context, argument);
        }
    }

    /// <summary>Returns the addresses of a context's suites, which are constants of the library.</summary>
    private static nint[] ListSuites(nint library, nint context)
    {
        nint list = ((delegate* unmanaged<nint, nint>)NativeLibrary.GetExport(library, "SSL_CTX_get_ciphers"))(context);
        var suites = new nint[((delegate* unmanaged<nint, int>)NativeLibrary.GetExport(library, "OPENSSL_sk_num"))(list)];
        var getItem = (delegate* unmanaged<nint, int, nint>)NativeLibrary.GetExport(library, "OPENSSL_sk_value");
        for (int i = 0; i < suites.Length; i++) suites[i] = getItem(list, i);
        return suites;
    }
}
