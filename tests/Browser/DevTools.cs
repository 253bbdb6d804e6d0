using System.Collections.Concurrent;
using System.Net.WebSockets;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Consul.Fast.Browser.Tests;

/// <summary>A DevTools protocol client: JSON requests and events over one WebSocket. Thread safe.</summary>
internal sealed class DevTools : IAsyncDisposable
{
    private readonly ClientWebSocket _socket = new();
    private readonly SemaphoreSlim _sending = new(1, 1);
    private readonly ConcurrentDictionary<int, TaskCompletionSource<JsonNode>> _pending = new();
    private readonly ConcurrentDictionary<string, Action<string, JsonNode>> _sessions = new();
    private Task _reading = Task.CompletedTask;
    private int _next;

    public static async Task<DevTools> ConnectAsync(Uri address)
    {
        var tools = new DevTools();
        await tools._socket.ConnectAsync(address, CancellationToken.None);
        tools._reading = tools.ReadAsync();
        return tools;
    }

    /// <summary>Passes the name and parameters of each event of one page to <paramref name="take"/>.</summary>
    public void Listen(string session, Action<string, JsonNode> take) => _sessions[session] = take;

    /// <param name="session">The target page's session; null for the browser itself.</param>
    public async Task<JsonNode> SendAsync(string method, JsonObject? parameters = null, string? session = null)
    {
        int id = Interlocked.Increment(ref _next);
        var response = new TaskCompletionSource<JsonNode>(TaskCreationOptions.RunContinuationsAsynchronously);
        _pending[id] = response;
        var request = new JsonObject { ["id"] = id, ["method"] = method, ["params"] = parameters ?? [] };
        if (session is not null) request["sessionId"] = session;
        byte[] bytes = JsonSerializer.SerializeToUtf8Bytes(request);
        await _sending.WaitAsync();
        try
        {
            await _socket.SendAsync(bytes, WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
        }
        finally
        {
            _sending.Release();
        }

        return await response.Task.WaitAsync(TimeSpan.FromSeconds(60));
    }

    public async ValueTask DisposeAsync()
    {
        _socket.Abort();
        await _reading;
        _socket.Dispose();
        _sending.Dispose();
    }

    private async Task ReadAsync()
    {
        var buffer = new byte[64 * 1024];
        using var message = new MemoryStream();
        try
        {
            while (true)
            {
                ValueWebSocketReceiveResult part = await _socket.ReceiveAsync(buffer.AsMemory(), CancellationToken.None);
                if (part.MessageType == WebSocketMessageType.Close) break;
                message.Write(buffer, 0, part.Count);
                if (!part.EndOfMessage) continue;
                Take(JsonNode.Parse(message.GetBuffer().AsSpan(0, (int)message.Length))!);
                message.SetLength(0);
            }
        }
        catch (Exception end) when (end is WebSocketException or OperationCanceledException or ObjectDisposedException)
        {
            // The browser exited, or the tests are finished.
        }

        foreach (TaskCompletionSource<JsonNode> response in _pending.Values) response.TrySetException(new IOException("The DevTools connection was closed."));
    }

    private void Take(JsonNode message)
    {
        if (message["id"] is { } id)
        {
            if (!_pending.TryRemove((int)id, out TaskCompletionSource<JsonNode>? response)) return;
            if (message["error"] is { } error) response.SetException(new InvalidOperationException(error.ToJsonString()));
            else response.SetResult(message["result"]!);
        }
        else if (message["sessionId"] is { } session && _sessions.TryGetValue((string)session!, out Action<string, JsonNode>? take))
        {
            take((string)message["method"]!, message["params"]!);
        }
    }
}
