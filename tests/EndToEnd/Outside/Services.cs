using System.Net.Sockets;
using System.Text;

namespace Consul.Fast.EndToEnd.Tests.Outside;

/// <summary>Connection handlers for the mock external services in their healthy state.</summary>
internal static class Services
{
    /// <summary>Acts as a healthy HTTP server, and as a Docker engine on which every exec succeeds.</summary>
    public static async Task HttpAsync(NetworkStream caller)
    {
        using var reader = new StreamReader(caller, Encoding.ASCII, leaveOpen: true);
        string first = await reader.ReadLineAsync() ?? "";
        (string status, string body) = first switch
        {
            _ when first.Contains("/containers/", StringComparison.Ordinal) => ("201 Created", """{"Id":"e1"}"""),
            _ when first.Contains("/exec/e1/json", StringComparison.Ordinal) => ("200 OK", """{"ExitCode":0}"""),
            _ => ("200 OK", "well"),
        };
        string response = $"HTTP/1.1 {status}\r\nContent-Type: application/json\r\nContent-Length: {body.Length}\r\nConnection: close\r\n\r\n{body}";
        await caller.WriteAsync(Encoding.ASCII.GetBytes(response));
        caller.Socket.Shutdown(SocketShutdown.Send);
        // Closing with unread request data would reset the connection and discard the response.
        await ReadAllAsync(caller);
    }

    /// <summary>Acts as a metrics server that reads everything and never responds.</summary>
    public static async Task ReadAllAsync(NetworkStream caller)
    {
        byte[] buffer = new byte[4096];
        while (await caller.ReadAsync(buffer) > 0)
        {
        }
    }
}
