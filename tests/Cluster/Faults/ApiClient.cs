using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;

namespace Consul.Fast.Cluster.Tests.Faults;

/// <summary>An HTTP request to the primary datacenter, unless its path names another.</summary>
/// <param name="Path">The path after <c>/v1/</c>, with the query.</param>
internal sealed record ApiRequest(HttpMethod Method, string Path, byte[]? Body = null)
{
    /// <summary>Null for an anonymous request.</summary>
    public string? Token { get; init; } = Deployment.ManagementToken;

    public (string Name, string Value)? Header { get; init; }

    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    public static ApiRequest Get(string path) => new(HttpMethod.Get, path);

    public static ApiRequest Put(string path, string body = "") => new(HttpMethod.Put, path, Encoding.UTF8.GetBytes(body));

    public static ApiRequest PutJson(string path, object body) => new(HttpMethod.Put, path, JsonSerializer.SerializeToUtf8Bytes(body));

    public static ApiRequest Delete(string path) => new(HttpMethod.Delete, path);

    /// <summary>Creates a session that no health check can invalidate.</summary>
    public static ApiRequest CreateSession(string name) =>
        PutJson("session/create", new { Name = name, Node = Deployment.ExternalNode, Checks = Array.Empty<string>() });

    public HttpRequestMessage CreateMessage()
    {
        string datacenter = Path.Contains("dc=", StringComparison.Ordinal) ? "" : Path.Contains('?') ? "&dc=dc1" : "?dc=dc1";
        var message = new HttpRequestMessage(Method, $"/v1/{Path}{datacenter}");
        if (Body is not null) message.Content = new ByteArrayContent(Body);
        if (Token is not null) message.Headers.Add("X-Consul-Token", Token);
        if (Header is var (name, value)) message.Headers.Add(name, value);
        return message;
    }

    public override string ToString() => $"{Method} {Path} {(Body is { Length: < 100 } ? Encoding.UTF8.GetString(Body) : "")} {Header}";
}

/// <param name="Status">Zero if no response arrived, which leaves the outcome unknown.</param>
internal sealed record ApiResponse(int Status, byte[] Body, HttpResponseHeaders? Headers = null)
{
    public bool IsOk => Status == 200;

    public string Text => Encoding.UTF8.GetString(Body).Trim();

    public JsonElement Json => JsonElement.Parse(Body);

    /// <summary>Returns the value of a KV entry in a response.</summary>
    public static string DecodeValue(JsonElement entry) => Encoding.UTF8.GetString(entry.GetProperty("Value").GetBytesFromBase64());

    public override string ToString() => $"{Status} {Text}";
}

/// <summary>Sends the requests of one round, and records them in the history. Thread safe.</summary>
/// <param name="roundEnded">Aborts all requests with an <see cref="OperationCanceledException"/>.</param>
internal sealed class ApiClient(TimeProvider time, RunHistory history, CancellationToken roundEnded)
{
    /// <summary>Returns whether an exception means that the agent was down, or did not respond in time.</summary>
    public static bool IsConnectionError(Exception ex) => ex is HttpRequestException or IOException or OperationCanceledException;

    public async Task<ApiResponse> SendAsync(ClusterAgent agent, ApiRequest request)
    {
        TimeSpan start = history.Now;
        using var timeout = new CancellationTokenSource(request.Timeout, time);
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, roundEnded);
        using HttpRequestMessage message = request.CreateMessage();
        ApiResponse response;
        try
        {
            using HttpResponseMessage received = await agent.Http.SendAsync(message, cancellation.Token);
            response = new((int)received.StatusCode, await received.Content.ReadAsByteArrayAsync(cancellation.Token), received.Headers);
        }
        catch (Exception ex) when (IsConnectionError(ex))
        {
            roundEnded.ThrowIfCancellationRequested();
            response = new(0, Encoding.UTF8.GetBytes(ex.Message));
        }

        history.Add($"{agent.Name}, sent at {start.TotalSeconds:F3}: {request} -> {response}");
        return response;
    }
}
