using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Consul.Fast.Daemon.Cli.Demo;

/// <summary>
/// Carries instructions from other terminals to a running demo. On each connection, the demo sends a greeting and reads one line. It
/// replies with a line that says <c>ok</c> or <c>error</c>, and the text. An HTTP request from a web page is no valid instruction.
/// </summary>
internal sealed class DemoControlPort : IDisposable
{
    private const string Greeting = "consul-fast demo";
    private const string Success = "ok";
    private const int LineBytesMax = 256;

    private static readonly TimeSpan s_lineTimeout = TimeSpan.FromSeconds(30);

    private readonly Socket _listener;

    /// <exception cref="CommandException">The port is not available.</exception>
    public DemoControlPort(int port)
    {
        _listener = DemoPortCheck.Bind(port, ProtocolType.Tcp, "the demo");
        _listener.Listen();
    }

    /// <exception cref="CommandException">No demo listens on the port, or the demo ended.</exception>
    public static async Task<DemoReply> SendAsync(int port, string instruction, CancellationToken cancellation)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        string problem = $"no demo is running on port {port}. Start one, or pass the -base-port that it was started with.";
        try
        {
            await socket.ConnectAsync(IPAddress.Loopback, port, cancellation);
            await using var stream = new NetworkStream(socket);
            if (await ReadLineAsync(stream, cancellation).WaitAsync(s_lineTimeout, cancellation) != Greeting)
                throw new CommandException(problem);
            problem = "the demo ended before it replied";
            await WriteAsync(stream, $"{instruction}\n", cancellation);
            bool isSuccess = await ReadLineAsync(stream, cancellation) == Success;
            using var text = new StreamReader(stream);
            return new DemoReply(isSuccess, await text.ReadToEndAsync(cancellation));
        }
        catch (Exception ex) when (ex is SocketException or IOException or TimeoutException)
        {
            throw new CommandException(problem);
        }
    }

    /// <summary>Serves connections concurrently until it is canceled.</summary>
    public async Task ServeAsync(Func<string, Task<DemoReply>> execute, CancellationToken cancellation)
    {
        while (true) _ = ReplyAsync(await _listener.AcceptAsync(cancellation), execute, cancellation);
    }

    public void Dispose() => _listener.Dispose();

    private static async Task ReplyAsync(Socket socket, Func<string, Task<DemoReply>> execute, CancellationToken cancellation)
    {
        await using var stream = new NetworkStream(socket, ownsSocket: true);
        try
        {
            await WriteAsync(stream, $"{Greeting}\n", cancellation);
            DemoReply reply = await execute(await ReadLineAsync(stream, cancellation).WaitAsync(s_lineTimeout, cancellation));
            await WriteAsync(stream, $"{(reply.IsSuccess ? Success : "error")}\n{reply.Text}", cancellation);
        }
        catch (Exception ex) when (ex is IOException or TimeoutException or OperationCanceledException)
        {
            // The caller has left, or the demo is ending. A caller that still waits reports the closed connection.
        }
    }

    /// <summary>Reads no byte past the end of the line, and truncates a long line.</summary>
    private static async Task<string> ReadLineAsync(NetworkStream stream, CancellationToken cancellation)
    {
        byte[] line = new byte[LineBytesMax + 1];
        for (int length = 0; ; length = Math.Min(length + 1, LineBytesMax))
        {
            await stream.ReadExactlyAsync(line.AsMemory(length, 1), cancellation);
            if (line[length] == '\n') return Encoding.UTF8.GetString(line, 0, length);
        }
    }

    private static ValueTask WriteAsync(NetworkStream stream, string text, CancellationToken cancellation) =>
        stream.WriteAsync(Encoding.UTF8.GetBytes(text), cancellation);
}
