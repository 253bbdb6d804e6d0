using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>An HTTP server that returns canned responses and records the requests it receives.</summary>
internal sealed class StubAgent : IDisposable
{
    /// <summary>The status that makes the agent break the connection instead of responding.</summary>
    public const int Broken = -1;

    private readonly HttpListener _listener = new();
    private readonly ConcurrentDictionary<string, (int Status, string Body)> _responses = [];
    private readonly ConcurrentDictionary<string, ulong> _indexes = [];

    public StubAgent()
    {
        // HttpListener cannot choose a port. This socket reserves one until the listener is bound, which SO_REUSEADDR permits.
        using var reservation = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        reservation.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        Address = reservation.LocalEndPoint!.ToString()!;
        _listener.Prefixes.Add($"http://{Address}/");
        _listener.Start();
        _ = ServeAsync();
    }

    /// <summary>Raised when a request arrives that is configured to hang.</summary>
    public event Action? Hanging;

    public string Address { get; }

    /// <summary>The received requests in order, each formatted as <c>PUT /v1/kv/k?flags=1 body</c>.</summary>
    public List<string> Requests { get; } = [];

    /// <summary>The response for requests that have no canned response.</summary>
    public (int Status, string Body) Otherwise { get; init; } = (404, "");

    /// <summary>Headers to add to every response.</summary>
    public Dictionary<string, string> Headers { get; } = [];

    /// <param name="status">The HTTP status code, or 0 to make the request hang.</param>
    public StubAgent Respond(string call, string body, int status = 200, ulong index = 0)
    {
        _responses[call] = (status, body);
        _indexes[call] = index;
        return this;
    }

    public Task<CliRun> Run(params string[] args) => CliRun.Create(args, new() { ["CONSUL_HTTP_ADDR"] = Address });

    public void Dispose() => _listener.Close();

    private async Task ServeAsync()
    {
        try
        {
            while (true)
            {
                HttpListenerContext context = await _listener.GetContextAsync();
                string call = $"{context.Request.HttpMethod} {context.Request.RawUrl}";
                using var reader = new StreamReader(context.Request.InputStream);
                Requests.Add($"{call} {await reader.ReadToEndAsync()}".TrimEnd());
                (int status, string body) = _responses.GetValueOrDefault(call, Otherwise);
                if (status == Broken)
                {
                    // A response that ends before its declared length.
                    context.Response.ContentLength64 = 2;
                    context.Response.OutputStream.WriteByte(0);
                    context.Response.Abort();
                    continue;
                }

                if (status == 0)
                {
                    Hanging?.Invoke();
                    continue;
                }

                context.Response.StatusCode = status;
                if (_indexes.GetValueOrDefault(call) is > 0 and var index) context.Response.AddHeader("X-Consul-Index", $"{index}");
                foreach ((string name, string value) in Headers) context.Response.AddHeader(name, value);
                context.Response.Close(Encoding.UTF8.GetBytes(body), willBlock: false);
            }
        }
        catch (Exception closed) when (closed is HttpListenerException or ObjectDisposedException)
        {
            // The listener was closed at the end of the test.
        }
    }
}
