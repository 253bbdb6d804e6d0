using System.Runtime.InteropServices;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>
/// Makes OpenSSL free the two record buffers of a connection while it is idle, which saves about 20 KiB. <c>SslStream</c> has no such
/// option, but OpenSSL calls a registered function for each new context. Needs OpenSSL 3.
/// </summary>
internal static unsafe partial class OpenSslBuffers
{
    /// <summary><c>SSL_MODE_RELEASE_BUFFERS</c>.</summary>
    public const int ReleaseMode = 0x10;

    /// <summary><c>SSL_CTRL_MODE</c>, which adds modes and returns all of them.</summary>
    public const int AddModeCommand = 33;

    public const string Library = "libssl.so.3";

    /// <summary><c>CRYPTO_EX_INDEX_SSL_CTX</c>.</summary>
    private const int ContextClass = 1;

    /// <summary>The static binary's own OpenSSL, which cannot be loaded. <c>nativeaot.props</c> binds its functions.</summary>
    private const string LinkedLibrary = "linked-libssl";

    private static readonly Lazy<bool> s_isReleasing = new(Register);

    private static delegate* unmanaged<nint, int, nint, nint, nint> s_controlContext;

    /// <summary>Applies to the contexts that are created afterwards. Returns false if this process cannot use the mode.</summary>
    public static bool TryReleaseWhenIdle() => s_isReleasing.Value;

    private static bool Register()
    {
        delegate* unmanaged<nint, nint, nint, int, nint, nint, void> onNewContext = &OnNewContext;
        if (SystemLibraries.IsStatic) return RegisterLinked(ContextClass, 0, 0, onNewContext, 0, 0) >= 0;
        if (!NativeLibrary.TryLoad(Library, out nint library)) return false;
        if (!NativeLibrary.TryGetExport(library, "SSL_CTX_ctrl", out nint control)
            || !NativeLibrary.TryGetExport(library, "CRYPTO_get_ex_new_index", out nint register)) return false;
        s_controlContext = (delegate* unmanaged<nint, int, nint, nint, nint>)control;
        return ((delegate* unmanaged<int, nint, nint, void*, nint, nint, int>)register)(ContextClass, 0, 0, onNewContext, 0, 0) >= 0;
    }

    /// <summary>Has the signature of <c>CRYPTO_EX_new</c>.</summary>
    [UnmanagedCallersOnly]
    private static void OnNewContext(nint context, nint item, nint items, int index, nint number, nint argument) =>
        _ = SystemLibraries.IsStatic
            ? ControlLinkedContext(context, AddModeCommand, ReleaseMode, 0) : s_controlContext(context, AddModeCommand, ReleaseMode, 0);

    [LibraryImport(LinkedLibrary, EntryPoint = "linked_CRYPTO_get_ex_new_index")]
    private static partial int RegisterLinked(int itemClass, nint number, nint argument, void* onNew, nint onCopy, nint onFree);

    [LibraryImport(LinkedLibrary, EntryPoint = "linked_SSL_CTX_ctrl")]
    private static partial nint ControlLinkedContext(nint context, int command, nint number, nint argument);
}
