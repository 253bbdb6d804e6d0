using System.Text;
using Consul.Fast.Net.Http2;

namespace Consul.Fast.Daemon.Tests.Http;

/// <summary>A minimal HTTP/2 client, for requests that <see cref="HttpClient"/> cannot send.</summary>
internal static class RawHttp2
{
    private const byte Data = 0, Headers = 1, Reset = 3, Settings = 4, GoAway = 7;
    private const byte EndStream = 1, EndHeaders = 4;

    /// <summary>The preface and empty settings.</summary>
    public static byte[] Opening { get; } = [.. Http2Connection.Preface, 0, 0, 0, Settings, 0, 0, 0, 0, 0];

    /// <summary>Sends a short request head but never a body on a new TLS connection, and returns the response body.</summary>
    public static async Task<string> SendAsync(Stream connection, params HeaderField[] headers)
    {
        byte[] block = HeaderEncoder.Encode([.. headers]);
        bool hasBody = headers.Any(static header => header.Name == "content-length");
        byte[] headersFrame = [0, 0, checked((byte)block.Length), Headers, hasBody ? EndHeaders : (byte)(EndHeaders | EndStream), 0, 0, 0, 1, .. block];
        await connection.WriteAsync((byte[])[.. Opening, .. headersFrame]);

        using var deadline = new CancellationTokenSource(Until.Deadline);
        string body = "";
        for (byte[] frame = new byte[9]; frame is not [_, _, _, Data, EndStream, ..];)
        {
            await connection.ReadExactlyAsync(frame, deadline.Token);
            Assert.NotEqual(Reset, frame[3]);
            byte[] payload = new byte[(frame[1] << 8) | frame[2]];
            await connection.ReadExactlyAsync(payload, deadline.Token);
            if (frame[3] == Data) body += Encoding.ASCII.GetString(payload);
        }

        return body;
    }

    /// <summary>Reads until the server ends its output, and returns whether it has announced that.</summary>
    public static async Task<bool> EndsWithGoAwayAsync(Stream connection)
    {
        using var rest = new MemoryStream();
        await connection.CopyToAsync(rest).WaitAsync(Until.Deadline);
        return rest.ToArray() is [.., 0, 0, 8, GoAway, 0, 0, 0, 0, 0, _, _, _, _, 0, 0, 0, 0];
    }
}
