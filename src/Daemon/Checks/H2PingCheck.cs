using System.Buffers.Binary;
using System.Net.Security;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks;

/// <summary>Passes if the server acknowledges an HTTP/2 ping. Uses TLS unless the definition disables it.</summary>
internal sealed class H2PingCheck(CheckEnvironment environment, CheckType type)
    : PeriodicCheck(environment, type, TimeSpan.FromSeconds(10))
{
    private const int FrameHeaderBytes = 9;
    private const int FrameBytesMax = 16384;
    private const byte PingType = 6;
    private const byte GoAwayType = 7;
    private const byte AckFlag = 1;
    private const int PingBytes = 8;

    /// <summary>The client connection preface, an empty SETTINGS frame and a PING frame.</summary>
    private static ReadOnlySpan<byte> Opening =>
        "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\u0004\0\0\0\0\0\0\0\u0008\u0006\0\0\0\0\0consping"u8;

    protected override async Task ProbeAsync(Deadline deadline)
    {
        Connection? connection = null;
        try
        {
            if (!Dialer.TrySplit(Type.H2Ping, out string host, out int port, out string error)) throw new DialException(error);
            ProbeTls? tls = Type.H2PingUseTls is false ? null : Environment.Tls.Create(Type, SslApplicationProtocol.Http2);
            var route = new Route(host, port, Tls: tls, Policy: Environment.Addresses);
            connection = await Connection.OpenAsync(route, deadline).ConfigureAwait(false);
            await connection.Stream.WriteAsync(Opening.ToArray(), deadline.Token).ConfigureAwait(false);
            await WaitForAckAsync(connection.Stream, deadline.Token).ConfigureAwait(false);
            Publish(CheckStatus.Passing, "HTTP2 ping was successful");
        }
        catch (Exception ex) when (ex is IOException or OperationCanceledException)
        {
            string reason = deadline.IsOver && ex is not DialException ? "context deadline exceeded"
                : connection?.Describe(ex) ?? ex.Message;
            Publish(
                CheckStatus.Critical,
                connection is null ? $"Failed to dial to {Secrets.RedactUrl(Type.H2Ping)}: {reason}" : $"HTTP2 ping failed: {reason}");
        }
        finally
        {
            connection?.Dispose();
        }
    }

    private static async Task WaitForAckAsync(Stream stream, CancellationToken deadline)
    {
        var frame = new byte[FrameBytesMax];
        while (true)
        {
            await stream.ReadExactlyAsync(frame.AsMemory(0, FrameHeaderBytes), deadline).ConfigureAwait(false);
            int length = BinaryPrimitives.ReadInt32BigEndian(frame) >> 8;
            byte type = frame[3], flags = frame[4];
            if (length is < 0 or > FrameBytesMax) throw new IOException("http2: frame too large");
            await stream.ReadExactlyAsync(frame.AsMemory(0, length), deadline).ConfigureAwait(false);
            if (type == PingType && (flags & AckFlag) != 0 && length == PingBytes) return;
            if (type == GoAwayType) throw new IOException("the server went away");
        }
    }
}
