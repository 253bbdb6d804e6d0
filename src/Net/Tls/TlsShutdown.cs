using System.Net.Security;
using System.Security.Cryptography;

namespace Consul.Fast.Net.Tls;

/// <summary>Ends the sending side of a TLS stream. Use this instead of <see cref="SslStream.ShutdownAsync"/>.</summary>
public static class TlsShutdown
{
    /// <exception cref="IOException">The notification cannot be sent.</exception>
    public static async Task SendCloseNotifyAsync(this SslStream stream)
    {
        ArgumentNullException.ThrowIfNull(stream);
        try
        {
            await stream.ShutdownAsync();
        }
        catch (CryptographicException ex)
        {
            // OpenSSL fails if data from the peer arrives during the shutdown. Unlike a read or a write, this call does not wrap the error.
            throw new IOException(ex.Message, ex);
        }
    }
}
