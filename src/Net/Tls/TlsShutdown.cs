using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;

namespace Consul.Fast.Net.Tls;

/// <summary>Ends the sending side of a TLS stream. Use this instead of <see cref="SslStream.ShutdownAsync"/>.</summary>
public static class TlsShutdown
{
    /// <summary>A read may be pending, but no write.</summary>
    /// <exception cref="IOException">The notification cannot be sent.</exception>
    public static async Task SendCloseNotifyAsync(this SslStream stream)
    {
        ArgumentNullException.ThrowIfNull(stream);
        try
        {
            // SslStream decrypts under this lock, but shuts down without it. Two threads in one OpenSSL connection corrupt the heap.
            Task sending;
            lock (GetTlsLock(stream)) sending = stream.ShutdownAsync();
            await sending;
        }
        catch (CryptographicException ex)
        {
            // OpenSSL fails if data from the peer arrives during the shutdown. Unlike a read or a write, this call does not wrap the error.
            throw new IOException(ex.Message, ex);
        }
    }

    /// <summary>A private member of the runtime; decision 16 gives the reason.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get__handshakeLock")]
    private static extern object GetTlsLock(SslStream stream);
}
