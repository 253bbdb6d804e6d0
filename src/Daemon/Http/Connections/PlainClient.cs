using System.Net.Sockets;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Http;

/// <summary>Detects plaintext HTTP requests on an HTTPS port and responds with the same error as Go's server.</summary>
internal static class PlainClient
{
    /// <summary>The first byte of every TLS connection.</summary>
    private const byte HandshakeRecord = 22;

    /// <summary>How long the client has to read the response and close the connection.</summary>
    private static readonly TimeSpan CloseLimit = TimeSpan.FromSeconds(1);

    private static readonly byte[] Response =
        "HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n"u8.ToArray();

    /// <summary>
    /// Peeks at the first byte. Returns null if it starts a TLS handshake; otherwise the reason for closing the connection, which is empty
    /// if the client disconnected.
    /// </summary>
    public static async Task<string?> MeetAsync(Socket socket, CancellationToken deadline)
    {
        byte[] head = new byte[5];
        try
        {
            int count = await socket.ReceiveAsync(head, SocketFlags.Peek, deadline);
            if (count == 0) return "";
            if (head[0] == HandshakeRecord) return null;
            for (count = 0; count < head.Length;)
            {
                int more = await socket.ReceiveAsync(head.AsMemory(count), SocketFlags.None, deadline);
                if (more == 0) return "";
                count += more;
            }

            if (!IsRequest(head)) return "tls: first record does not look like a TLS handshake";
            await RejectAsync(socket, deadline);
            return "client sent an HTTP request to an HTTPS server";
        }
        catch (Exception ex) when (CloseReason.IsLoss(ex))
        {
            return deadline.IsCancellationRequested ? "i/o timeout" : "";
        }
    }

    private static bool IsRequest(ReadOnlySpan<byte> head) => head.SequenceEqual("GET /"u8) || head.SequenceEqual("HEAD "u8)
        || head.SequenceEqual("POST "u8) || head.SequenceEqual("PUT /"u8) || head.SequenceEqual("OPTIO"u8)
        || head.SequenceEqual("DELET"u8) || head.SequenceEqual("PATCH"u8);

    /// <summary>
    /// Sends the error and drains the request. Closing with unread data would reset the connection and lose the response.
    /// </summary>
    private static async Task RejectAsync(Socket socket, CancellationToken deadline)
    {
        await socket.SendAsync(Response, SocketFlags.None, deadline);
        socket.Shutdown(SocketShutdown.Send);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(deadline);
        limit.CancelAfter(CloseLimit);
        byte[] rest = new byte[4096];
        try
        {
            while (await socket.ReceiveAsync(rest, SocketFlags.None, limit.Token) > 0)
            {
                // Discard the data.
            }
        }
        catch (Exception ex) when (CloseReason.IsLoss(ex))
        {
            // The response has already been sent.
        }
    }
}
