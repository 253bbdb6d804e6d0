using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Consul.Fast.Tests.Harness;

/// <summary>Queries a DNS server on loopback. Times out at the harness's deadline.</summary>
internal static class DnsClient
{
    public static Task<DnsMessage> QueryAsync(int port, string name, string type, int? payload = 1232) =>
        QueryAsync(port, DnsMessage.Query(name, type, payload: payload));

    /// <summary>Sends a query over UDP, and retries if no response arrives.</summary>
    /// <param name="timeout">The timeout before each retry; null uses five seconds, like most clients.</param>
    /// <param name="address">The server's address; null uses 127.0.0.1.</param>
    public static async Task<DnsMessage> QueryAsync(int port, byte[] question, TimeSpan? timeout = null, IPAddress? address = null)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        await socket.ConnectAsync(address ?? IPAddress.Loopback, port);
        byte[] response = new byte[65_536];
        for (DateTime end = DateTime.UtcNow + Until.Deadline; DateTime.UtcNow < end;)
        {
            await socket.SendAsync(question);
            using var limit = new CancellationTokenSource(timeout ?? TimeSpan.FromSeconds(5));
            try
            {
                return DnsMessage.Parse(response.AsSpan(0, await socket.ReceiveAsync(response, limit.Token)));
            }
            catch (OperationCanceledException)
            {
                // Retry.
            }
        }

        throw new TimeoutException($"No answer from port {port}.");
    }

    /// <summary>Pipelines the queries over one TCP connection, and returns the responses in arrival order.</summary>
    public static async Task<List<DnsMessage>> QueryTogetherAsync(int port, params byte[][] questions)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, port);
        await using var stream = new NetworkStream(socket);
        await stream.WriteAsync(questions.SelectMany(Frame).ToArray());
        socket.Shutdown(SocketShutdown.Send);
        using var deadline = new CancellationTokenSource(Until.Deadline);
        var answers = new List<DnsMessage>();
        while (answers.Count < questions.Length)
        {
            byte[] length = new byte[2];
            await stream.ReadExactlyAsync(length, deadline.Token);
            byte[] response = new byte[BinaryPrimitives.ReadUInt16BigEndian(length)];
            await stream.ReadExactlyAsync(response, deadline.Token);
            answers.Add(DnsMessage.Parse(response));
        }

        return answers;
    }

    public static byte[] Frame(byte[] question) => [(byte)(question.Length >> 8), (byte)question.Length, .. question];
}
