using System.Net.Sockets;
using Consul.Fast.Daemon.Cli.Bench;

namespace Consul.Fast.Perf.Load;

/// <summary>Opens <c>consul-fast bench</c> connections for the workloads that the command does not provide.</summary>
internal static class HttpConnection
{
    public static async Task<BenchConnection> OpenAsync(LoadOptions options)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(options.Host, options.Port);
        return new BenchConnection(new NetworkStream(socket, ownsSocket: true));
    }

    /// <exception cref="InvalidOperationException">The agent returned an error status.</exception>
    public static async Task<BenchResponse> QueryAsync(this BenchConnection connection, byte[] request)
    {
        await connection.SendAsync(request, default);
        BenchResponse response = await connection.ReceiveAsync(default);
        return response.IsGood ? response : throw new InvalidOperationException($"The agent answered {response.Status}.");
    }
}
