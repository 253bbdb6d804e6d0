using System.Runtime.InteropServices;
using Consul.Fast.Net.Platform.Linux;

namespace Consul.Fast.Net.Tests.Platform;

public sealed partial class OpenSslBuffersTests
{
    [Fact]
    public void New_contexts_release_their_buffers()
    {
        Assert.True(OpenSslBuffers.TryReleaseWhenIdle());
        nint context = CreateContext(GetMethod());
        nint modes = Control(context, OpenSslBuffers.AddModeCommand, 0, 0);
        Free(context);
        Assert.Equal(OpenSslBuffers.ReleaseMode, modes & OpenSslBuffers.ReleaseMode);
    }

    [LibraryImport(OpenSslBuffers.Library, EntryPoint = "TLS_method")]
    private static partial nint GetMethod();

    [LibraryImport(OpenSslBuffers.Library, EntryPoint = "SSL_CTX_new")]
    private static partial nint CreateContext(nint method);

    [LibraryImport(OpenSslBuffers.Library, EntryPoint = "SSL_CTX_ctrl")]
    private static partial nint Control(nint context, int command, nint number, nint argument);

    [LibraryImport(OpenSslBuffers.Library, EntryPoint = "SSL_CTX_free")]
    private static partial void Free(nint context);
}
