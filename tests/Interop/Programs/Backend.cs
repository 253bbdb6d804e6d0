using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Consul.Fast.Interop.Tests.Programs;

/// <summary>An HTTP server in an isolated network that responds to every request with its name.</summary>
internal sealed class Backend : IDisposable
{
    private readonly Socket _listener;
    private readonly byte[] _response;

    public Backend(IsolatedNetwork network, string name)
    {
        Name = name;
        _response = Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\nContent-Length: {name.Length}\r\nConnection: close\r\n\r\n{name}");
        _listener = network.CreateSocket();
        _listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _listener.Listen();
        // The loop ends with an exception when the listener is disposed.
        _ = AcceptAsync();
    }

    public string Name { get; }

    public int Port => ((IPEndPoint)_listener.LocalEndPoint!).Port;

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        while (true) _ = RespondAsync(await _listener.AcceptAsync());
    }

    private async Task RespondAsync(Socket socket)
    {
        await using var stream = new NetworkStream(socket, ownsSocket: true);
        using var request = new StreamReader(stream);
        string? line;
        do line = await request.ReadLineAsync();
        while (!string.IsNullOrEmpty(line));
        await stream.WriteAsync(_response);
    }
}
