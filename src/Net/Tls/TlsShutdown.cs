using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;

namespace Consul.Fast.Net.Tls;

/// <summary>Ends the sending side of a TLS stream. Use this instead of <see cref="SslStream.ShutdownAsync"/>.</summary>
public static class TlsShutdown
{
    /// <summary>False if the runtime lacks the lock that a shutdown needs. Connections then close without a notification.</summary>
    public static bool IsSupported { get; } = HasTlsLock();

    /// <summary>A read may be pending, but no write.</summary>
    /// <exception cref="IOException">The notification cannot be sent.</exception>
    public static async Task SendCloseNotifyAsync(this SslStream stream)
    {
        ArgumentNullException.ThrowIfNull(stream);
        if (!IsSupported) throw new IOException("this .NET runtime cannot shut down a TLS connection safely; use the native binary");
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

    private static bool HasTlsLock()
    {
        using var stream = new SslStream(new MemoryStream());
        try
        {
            _ = GetTlsLock(stream);
            return true;
        }
        catch (MissingMethodException)
        {
            return false;
        }
    }

    /// <summary>A private member of the runtime; decision 16 gives the reason.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get__handshakeLock")]
    private static extern object GetTlsLock(SslStream stream);
}
