using Consul.Fast.Net.Tests.Transport;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Net.Tests.Tls;

/// <summary>Runs a TLS handshake over loopback.</summary>
internal static class Meeting
{
    /// <summary>Runs the handshake, closes the server side and returns the client's outcome.</summary>
    public static async Task<TlsOutcome> GetAsync(TlsHandshake server, TlsHandshake client)
    {
        (Stream near, Stream far) = await LoopbackStreams.CreateAsync();
        Task<TlsOutcome> accepting = server.RunAsync(far, CancellationToken.None).AsTask();
        TlsOutcome outcome = await client.RunAsync(near, CancellationToken.None);
        TlsOutcome other = await accepting.WaitAsync(Until.Deadline);
        if (other.Stream is not null) await other.Stream.DisposeAsync();
        return outcome;
    }
}
