using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Tests.Tls;

public sealed class TlsShutdownTests
{
    [Fact]
    public void Runtime_has_the_lock() => Assert.True(TlsShutdown.IsSupported);

    [Fact]
    public async Task Error_of_the_TLS_library_is_a_lost_connection()
    {
        await using var stream = new FailingStream();
        IOException error = await Assert.ThrowsAsync<IOException>(stream.SendCloseNotifyAsync);
        Assert.Equal(new CloseReason(CloseKind.Lost, FailingStream.Error), CloseReason.FromException(error));
    }

    /// <summary>Runs in its own process, because the race ends that process.</summary>
    [Fact]
    public Task Shutdown_is_safe_while_another_thread_decrypts() => OwnProcess.RunAsync(static async () =>
    {
        using var ca = new TestCa();
        using X509Certificate2 certificate = ca.Server();
        var context = SslStreamCertificateContext.Create(certificate, null, offline: true);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        for (int spins = 0; spins < 800; spins += 4) await ShutDownWhileReadingAsync(listener, context, spins);
    });

    private static async Task ShutDownWhileReadingAsync(TcpListener listener, SslStreamCertificateContext context, int spins)
    {
        const int SentBytes = 48_000;
        using var near = new TcpClient { NoDelay = true };
        await near.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using TcpClient far = await listener.AcceptTcpClientAsync();
        far.NoDelay = true;
        await using var reader = new SslStream(near.GetStream(), false, (_, sent, _, _) => context.TargetCertificate.Equals(sent));
        await using var writer = new SslStream(far.GetStream());
        await Task.WhenAll(
            reader.AuthenticateAsClientAsync("localhost"),
            writer.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificateContext = context }));
        await writer.WriteAsync(new byte[SentBytes]);

        bool isReading = false;
        Task reading = Task.Run(async () =>
        {
            Volatile.Write(ref isReading, true);
            await reader.ReadExactlyAsync(new byte[SentBytes]);
        });
        while (!Volatile.Read(ref isReading)) Thread.Yield();
        Thread.SpinWait(spins);
        await reader.SendCloseNotifyAsync();
        await reading;
        Assert.Equal(0, await writer.ReadAsync(new byte[1]));
    }

    private sealed class FailingStream() : SslStream(new MemoryStream())
    {
        public const string Error = "application data after close notify";

        public override Task ShutdownAsync() => throw new CryptographicException(Error);
    }
}
