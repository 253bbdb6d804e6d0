using System.Net.Security;
using System.Security.Cryptography;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Tests.Tls;

public sealed class TlsShutdownTests
{
    [Fact]
    public async Task Error_of_the_TLS_library_is_a_lost_connection()
    {
        await using var stream = new FailingStream();
        IOException error = await Assert.ThrowsAsync<IOException>(stream.SendCloseNotifyAsync);
        Assert.Equal(new CloseReason(CloseKind.Lost, FailingStream.Error), CloseReason.FromException(error));
    }

    private sealed class FailingStream() : SslStream(new MemoryStream())
    {
        public const string Error = "application data after close notify";

        public override Task ShutdownAsync() => throw new CryptographicException(Error);
    }
}
